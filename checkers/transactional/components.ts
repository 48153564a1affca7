/** The parts of a dependency graph that contain cycles, and their extraction as subgraphs. */
import { firstWhere } from '../binary-search.ts';
import { int32Column, uint8Column } from '../columns.ts';
import { type KindFilter, numberComponents } from '../strong-components.ts';
import { type Graph, kindsEnd, NO_REASON, type Order, RW, WR, WW } from './graph.ts';

/**
 * Returns the nodes that are on or after a cycle, by repeatedly removing nodes without predecessors (Kahn 1962). The
 * result is empty for an acyclic graph. Linear, including the graph's implicit order.
 */
export function nodesOnOrAfterCycles(graph: Graph): Int32Array {
  return kahnSort(graph).left;
}

/** Returns the transactions in topological order, or undefined if there is a cycle. Linear. */
export function topologicalOrder(graph: Graph): Int32Array | undefined {
  const { left: unsorted, free: sortedNodes } = kahnSort(graph);
  return unsorted.length > 0 ? undefined : sortedNodes.filter((node) => node < graph.transactions);
}

function kahnSort({ transactions, nodes, start, target, order }: Graph): { left: Int32Array; free: Int32Array } {
  const inDegree = int32Column(nodes);
  for (const to of target) inDegree[to]!++;
  const sortedNodes = int32Column(nodes);
  let sortedCount = 0;
  const release = (node: number): void => {
    if (--inDegree[node]! < 0) sortedNodes[sortedCount++] = node;
  };
  // `pending` counts the unsorted transactions that directly precede each position in the order. `reached` is the
  // position up to which each lane has been released.
  const pending = int32Column(order === undefined ? 0 : transactions + 1);
  const reached = int32Column(order === undefined ? 0 : transactions + 1);
  const advance = (end: number): void => {
    while (reached[end]! < end && pending[reached[end]!] === 0) release(order!.sequence[reached[end]!++]!);
  };
  if (order !== undefined) {
    for (let t = 0; t < transactions; t++) {
      inDegree[t]!++;
      if (order.after[t]! < order.end[t]!) pending[order.after[t]!]!++;
    }
  }
  for (let node = 0; node < nodes; node++) release(node);
  if (order !== undefined) {
    for (let position = 0; position < transactions; ) {
      const end = order.end[order.sequence[position]!]!;
      reached[end] = position;
      advance(end);
      position = end;
    }
  }
  for (let i = 0; i < sortedCount; i++) {
    const node = sortedNodes[i]!;
    const edgesEnd = start[node + 1]!;
    for (let edge = start[node]!; edge < edgesEnd; edge++) release(target[edge]!);
    if (order === undefined || node >= transactions) continue;
    const after = order.after[node]!;
    const end = order.end[node]!;
    if (after < end && --pending[after]! === 0 && reached[end] === after) advance(end);
  }
  const unsorted = int32Column(nodes - sortedCount);
  for (let node = 0, at = 0; node < nodes; node++) if (inDegree[node]! >= 0) unsorted[at++] = node;
  return { left: unsorted, free: sortedNodes };
}

/** Returns a filter that allows the kinds that satisfy `predicate`. */
export function kindFilter(predicate: (kind: number) => boolean): KindFilter {
  const allowed = new Uint8Array(kindsEnd);
  for (let kind = 0; kind < kindsEnd; kind++) allowed[kind] = predicate(kind) ? 1 : 0;
  return allowed;
}

/**
 * Returns the components that contain at least two transactions, and therefore a cycle, smallest first. Each lists its
 * nodes in ascending order.
 */
export function cyclicComponents(graph: Graph, allowed: KindFilter): Int32Array[] {
  const { of: componentOf, count } = numberComponents(graph, allowed);
  const transactions = int32Column(count);
  const sizes = int32Column(count);
  for (let node = 0; node < graph.nodes; node++) {
    sizes[componentOf[node]!]!++;
    if (node < graph.transactions) transactions[componentOf[node]!]!++;
  }
  const cyclic: (Int32Array | undefined)[] = [];
  for (let component = 0; component < count; component++) {
    if (transactions[component]! >= 2) cyclic[component] = int32Column(sizes[component]!);
  }
  sizes.fill(0);
  for (let node = 0; node < graph.nodes; node++) {
    const component = componentOf[node]!;
    const members = cyclic[component];
    if (members !== undefined) members[sizes[component]!++] = node;
  }
  return cyclic.filter((members) => members !== undefined).sort((a, b) => a.length - b.length || a[0]! - b[0]!);
}

/**
 * A subgraph, renumbered without reordering its nodes. The implicit order becomes explicit edges: each lane has a chain
 * of junctions, and each transaction links to the junction of the first transaction that it precedes.
 */
export interface Subgraph {
  readonly graph: Graph;
  /** Each node's id in the original graph, or -1 for the junctions that represent the order. */
  readonly originalIds: Int32Array;
}

/** Extracts subgraphs from one graph. */
export class SubgraphExtractor {
  private readonly graph: Graph;
  private readonly localIds: Int32Array;
  private readonly bestKind: Uint8Array;

  constructor(graph: Graph) {
    this.graph = graph;
    this.localIds = int32Column(graph.nodes).fill(-1);
    this.bestKind = uint8Column(graph.nodes);
  }

  /**
   * Returns the subgraph induced by `nodes` (in ascending order) and the allowed edges. Linear in the nodes' edges.
   *
   * Drops parallel edges that could only give a less severe cycle: ww supersedes wr and rw, and wr supersedes rw. An
   * edge that depends on an assumption never supersedes one that does not.
   */
  extract(nodes: Int32Array, allowed: KindFilter): Subgraph {
    const { graph, localIds, bestKind } = this;
    let transactions = 0;
    nodes.forEach((node, number) => {
      localIds[node] = number;
      if (node < graph.transactions) transactions++;
    });
    const chain = graph.order === undefined ? undefined : chainOf(graph.order, nodes.subarray(0, transactions));
    const count = nodes.length + (chain === undefined ? 0 : transactions);
    const start = int32Column(count + 1);
    let edgesMax = chain === undefined ? 0 : 3 * transactions;
    for (const node of nodes) edgesMax += graph.start[node + 1]! - graph.start[node]!;
    const target = int32Column(edgesMax);
    const kind = uint8Column(edgesMax);
    const reason = int32Column(edgesMax).fill(NO_REASON);
    let edges = 0;
    nodes.forEach((node, number) => {
      const end = graph.start[node + 1]!;
      for (let edge = graph.start[node]!; edge < end; edge++) {
        const to = graph.target[edge]!;
        const edgeKind = graph.kind[edge]!;
        if (allowed[edgeKind] === 0 || localIds[to]! < 0 || !isPlainDependency(edgeKind)) continue;
        if (bestKind[to] === 0 || edgeKind < bestKind[to]!) bestKind[to] = edgeKind;
      }
      for (let edge = graph.start[node]!; edge < end; edge++) {
        const to = graph.target[edge]!;
        const edgeKind = graph.kind[edge]!;
        if (allowed[edgeKind] === 0 || localIds[to]! < 0 || isRedundant(edgeKind, bestKind[to]!)) continue;
        target[edges] = localIds[to]!;
        kind[edges] = edgeKind;
        reason[edges] = graph.reason[edge]!;
        edges++;
      }
      for (let edge = graph.start[node]!; edge < end; edge++) bestKind[graph.target[edge]!] = 0;
      if (chain !== undefined && number < transactions && chain.entry[number]! >= 0) {
        target[edges] = nodes.length + chain.entry[number]!;
        kind[edges++] = graph.order!.kind;
      }
      start[number + 1] = edges;
    });
    for (let chainIndex = 0; chainIndex < count - nodes.length; chainIndex++) {
      target[edges++] = localIds[chain!.sequence[chainIndex]!]!;
      if (chain!.continuesLane[chainIndex] === 1) target[edges++] = nodes.length + chainIndex + 1;
      start[nodes.length + chainIndex + 1] = edges;
    }
    const originalIds = int32Column(count).fill(-1);
    originalIds.set(nodes);
    for (const node of nodes) localIds[node] = -1;
    return {
      graph: {
        transactions,
        nodes: count,
        start,
        target: target.subarray(0, edges),
        kind: kind.subarray(0, edges),
        reason: reason.subarray(0, edges),
        order: undefined,
      },
      originalIds,
    };
  }
}

interface Chain {
  /** The transactions, grouped by lane. */
  readonly sequence: Int32Array;
  /** Whether the next link is in the same lane. */
  readonly continuesLane: Uint8Array;
  /** For each input transaction, the first link that it precedes, or -1. */
  readonly entry: Int32Array;
}

/** Restricts the order to `transactions`, which must be in ascending order. */
function chainOf({ position, after, end }: Order, transactions: Int32Array): Chain {
  const sequence = transactions.slice();
  if (transactions.some((t) => position[t] !== t)) sequence.sort((a, b) => position[a]! - position[b]!);
  const continuesLane = uint8Column(sequence.length);
  for (let chainIndex = 0; chainIndex + 1 < sequence.length; chainIndex++) {
    if (end[sequence[chainIndex]!] === end[sequence[chainIndex + 1]!]) continuesLane[chainIndex] = 1;
  }
  const entry = transactions.map((t) => {
    const chainIndex = firstWhere(0, sequence.length, (i) => position[sequence[i]!]! >= after[t]!);
    return chainIndex < sequence.length && position[sequence[chainIndex]!]! < end[t]! ? chainIndex : -1;
  });
  return { sequence, continuesLane, entry };
}

const isPlainDependency = (kind: number): boolean => kind === WW || kind === WR || kind === RW;

/** Whether an edge of `kind` is redundant next to an unconditional edge of kind `bestKind` (0 if there is none). */
function isRedundant(kind: number, bestKind: number): boolean {
  const dependency = kind & (WW | WR | RW);
  if (bestKind === 0 || dependency === 0) return false;
  return dependency > bestKind || (dependency === bestKind && kind !== dependency);
}
