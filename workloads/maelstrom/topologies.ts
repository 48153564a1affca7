/** The values of `--topology`, which determine the neighbours that the broadcast workload suggests to each node. */

/** The neighbours of each node. */
export type Topology = Readonly<Record<string, readonly string[]>>;

export const topologyNames = ['grid', 'line', 'total', 'tree', 'tree2', 'tree3', 'tree4'] as const;
export type TopologyName = (typeof topologyNames)[number];

export function neighbours(name: TopologyName, nodes: readonly string[]): Topology {
  switch (name) {
    case 'grid':
      return grid(nodes);
    case 'line':
      return topologyOf(nodes, (i) => [i - 1, i + 1]);
    case 'total':
      return topologyOf(nodes, (i) => [...nodes.keys()].filter((other) => other !== i));
    default:
      return tree(nodes, name === 'tree' ? 2 : Number(name.slice(4)));
  }
}

/** Builds a topology from neighbour indexes, ignoring those that are out of range. */
const topologyOf = (nodes: readonly string[], neighboursOf: (node: number) => readonly number[]): Topology =>
  Object.fromEntries(nodes.map((node, i) => [node, neighboursOf(i).flatMap((other) => nodes[other] ?? [])]));

/** Arranges the nodes row by row in a square. The last row may be short. */
function grid(nodes: readonly string[]): Topology {
  const side = Math.ceil(Math.sqrt(nodes.length));
  return topologyOf(nodes, (i) => [
    i + side,
    i - side,
    ...(i % side === side - 1 ? [] : [i + 1]),
    ...(i % side === 0 ? [] : [i - 1]),
  ]);
}

/** Arranges the nodes breadth-first: the children of node i are i * width + 1 to i * width + width. */
const tree = (nodes: readonly string[], width: number): Topology =>
  topologyOf(nodes, (i) => [
    ...(i === 0 ? [] : [Math.floor((i - 1) / width)]),
    ...Array.from({ length: width }, (_, child) => i * width + 1 + child),
  ]);
