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
  const out = groupsBy(from, nodes);
  const target = out.members.map((edge) => to[edge]!);
  const graph = { nodes, start: out.start, target, kind: new Uint8Array(to.length) };
  const component = numberComponents(graph, Uint8Array.of(1)).of;
  const isOnCycle = (edge: number): boolean => component[from[edge]!] === component[to[edge]!];

  const shortestThrough = (start: number): number[] => {
    const cameBy = new Map<number, number>();
    const queue = [start];
    for (let at = 0; !cameBy.has(start); at++) {
      for (const edge of out.of(queue[at]!)) {
        if (!isOnCycle(edge) || cameBy.has(to[edge]!)) continue;
        cameBy.set(to[edge]!, edge);
        queue.push(to[edge]!);
      }
    }
    const cycle = [cameBy.get(start)!];
    for (let node = from[cycle[0]!]!; node !== start; node = from[cycle.at(-1)!]!) cycle.push(cameBy.get(node)!);
    return cycle.reverse();
  };

  let best: number[] | undefined;
  const starts = new Set<number>();
  for (const edge of out.members) {
    if (!isOnCycle(edge) || starts.has(from[edge]!)) continue;
    const cycle = shortestThrough(from[edge]!);
    if (best === undefined || cycle.length < best.length) best = cycle;
    if (starts.add(from[edge]!).size === startsMax) break;
  }
  return best;
}
