/** The strongly connected components of a directed graph. */
import { int32Column } from './columns.ts';

/** A graph in compressed sparse row form. Node n has the edges in [start[n], start[n + 1]). */
export interface Adjacency {
  readonly nodes: number;
  readonly start: Int32Array;
  readonly target: Int32Array;
  readonly kind: Uint8Array;
}

/** A filter indexed by edge kind. Kinds with 0 are ignored. */
export type KindFilter = Uint8Array;

export interface ComponentIds {
  /** Each node's component id. An edge never leads to a component with a greater id. */
  readonly of: Int32Array;
  readonly count: number;
}

/**
 * Finds the strongly connected components over the allowed edges, with an iterative version of Tarjan's algorithm
 * (1972). Linear: about 0.2 s for a million nodes and three million edges.
 */
export function numberComponents({ nodes, start, target, kind }: Adjacency, allowed: KindFilter): ComponentIds {
  const componentOf = int32Column(nodes).fill(-1);
  const index = int32Column(nodes);
  const lowLink = int32Column(nodes);
  const nextEdge = int32Column(nodes);
  const path = int32Column(nodes);
  const stack = int32Column(nodes);
  let visited = 0;
  let stackSize = 0;
  let count = 0;
  for (let root = 0; root < nodes; root++) {
    if (index[root] !== 0) continue;
    let depth = 0;
    path[0] = root;
    index[root] = lowLink[root] = ++visited;
    nextEdge[root] = start[root]!;
    stack[stackSize++] = root;
    while (depth >= 0) {
      const node = path[depth]!;
      const end = start[node + 1]!;
      let edge = nextEdge[node]!;
      let child = -1;
      for (; edge < end; edge++) {
        if (allowed[kind[edge]!] === 0) continue;
        const to = target[edge]!;
        if (index[to] === 0) {
          child = to;
          edge++;
          break;
        }
        if (componentOf[to]! < 0 && index[to]! < lowLink[node]!) lowLink[node] = index[to]!;
      }
      nextEdge[node] = edge;
      if (child >= 0) {
        index[child] = lowLink[child] = ++visited;
        nextEdge[child] = start[child]!;
        stack[stackSize++] = child;
        path[++depth] = child;
        continue;
      }
      if (lowLink[node] === index[node]) {
        let member: number;
        do {
          member = stack[--stackSize]!;
          componentOf[member] = count;
        } while (member !== node);
        count++;
      }
      depth--;
      if (depth >= 0 && lowLink[node]! < lowLink[path[depth]!]!) lowLink[path[depth]!] = lowLink[node]!;
    }
  }
  return { of: componentOf, count };
}
