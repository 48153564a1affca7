/** Finds one short cycle in a directed graph whose edge i leads from node `from[i]` to node `to[i]`. */
import { groupsBy } from './columns.ts';
import { numberComponents } from './strong-components.ts';

export interface EdgeList {
  readonly nodes: number;
  readonly from: readonly number[];
  readonly to: readonly number[];
}

/**
 * Returns the edges of the shortest cycle through any of the first `startsMax` nodes that are on one, beginning at that
 * node. Returns undefined if the graph is acyclic. Takes linear time for each start.
 */
export function shortCycle({ nodes, from, to }: EdgeList, startsMax: number): number[] | undefined {
  const outgoing = groupsBy(from, nodes);
  const target = outgoing.members.map((edge) => to[edge]!);
  const graph = { nodes, start: outgoing.start, target, kind: new Uint8Array(to.length) };
  const component = numberComponents(graph, Uint8Array.of(1)).of;
  const isOnCycle = (edge: number): boolean => component[from[edge]!] === component[to[edge]!];

  const shortestThrough = (start: number): number[] => {
    const incomingEdge = new Map<number, number>();
    const queue = [start];
    for (let head = 0; !incomingEdge.has(start); head++) {
      for (const edge of outgoing.of(queue[head]!)) {
        if (!isOnCycle(edge) || incomingEdge.has(to[edge]!)) continue;
        incomingEdge.set(to[edge]!, edge);
        queue.push(to[edge]!);
      }
    }
    const cycle = [incomingEdge.get(start)!];
    for (let node = from[cycle[0]!]!; node !== start; node = from[cycle.at(-1)!]!) cycle.push(incomingEdge.get(node)!);
    return cycle.reverse();
  };

  let best: number[] | undefined;
  const starts = new Set<number>();
  for (const edge of outgoing.members) {
    if (!isOnCycle(edge) || starts.has(from[edge]!)) continue;
    const cycle = shortestThrough(from[edge]!);
    if (best === undefined || cycle.length < best.length) best = cycle;
    if (starts.add(from[edge]!).size === startsMax) break;
  }
  return best;
}
