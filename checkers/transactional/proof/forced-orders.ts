/**
 * Derives the write orders that are forced under serializability, snapshot isolation, and prefix consistency. This is
 * the pruning of Cobra (Tan et al., OSDI 2020) and PolySI (Huang et al., VLDB 2023), on the graph of the points at which
 * transactions read and write. Two rules apply until nothing changes:
 *
 * - A write that precedes a read of its key precedes the version that was read.
 * - A write that precedes another write of its key was overwritten by it, so its readers precede that write too.
 *
 * Each round takes O((edges + reads + writes) × chains); see `reachabilityIn`.
 */
import { lastUpTo } from '../../binary-search.ts';
import { int32Column } from '../../columns.ts';
import type { PointGuarantee } from './guarantees.ts';
import type { Observed } from './observed.ts';
import { INFERRED, INNER, joinTimeSteps, type Link, NEXT, OVERWROTE, PrecedenceGraph, READ_OF } from './precedence.ts';
import { Reachability } from './reachability.ts';
import type { Contradiction, Justification } from './search.ts';
import type { TimeEdges } from './time-edges.ts';
import { NONE } from './version-orders.ts';

/** Returns a key's latest writes that precede `node`, except that of the transaction `excluded`. */
type LatestWrites = (key: number, node: number, excluded: number) => number[];

/** Transaction t writes at node t. If it reads at a separate point, that is node `length + t`. */
export class ForcedOrders {
  readonly graph: PrecedenceGraph;
  private readonly observed: Observed;
  private readonly time: TimeEdges;
  private readonly conclusions: Justification[];
  /** The offsets from a transaction to the node at which it reads, and to the one that follows overwritten versions. */
  private readonly readOffset: number;
  private readonly conflictOffset: number;
  private readonly reachability: Reachability;
  /** The pairs of versions whose order is in the graph, each encoded as one number. */
  private readonly ordered = new Set<number>();
  /** The edges from which the current round draws its conclusions, as a checkpoint of the graph. */
  private premises = 0;

  /** The justification of each derived edge is appended to `conclusions`. */
  constructor(observed: Observed, { points }: PointGuarantee, time: TimeEdges, conclusions: Justification[]) {
    const { length, reader, readOf, writer, writes, writeStart, successions } = observed;
    this.observed = observed;
    this.time = time;
    this.conclusions = conclusions;
    this.readOffset = points === 'one' ? 0 : length;
    this.conflictOffset = points === 'two-with-conflicts' ? length : 0;
    const graph = new PrecedenceGraph(length + this.readOffset + time.nodes);
    time.addTo(graph, length + this.readOffset, (t) => this.readOffset + t);
    for (let t = 0; t < this.readOffset; t++) graph.add(length + t, t, INNER);
    for (let r = 0; r < reader.length; r++) {
      if (readOf[r]! < writes) graph.add(writer[readOf[r]!]!, this.readOffset + reader[r]!, READ_OF, r);
    }
    this.graph = graph.build();
    const isWriter = (t: number): boolean => writeStart[t] !== writeStart[t + 1];
    this.reachability = new Reachability(
      graph,
      (node) => node < length + this.conflictOffset && isWriter(node % length),
    );
    for (let i = 0; i < successions.length; i += 2) this.order(successions[i]!, successions[i + 1]!);
  }

  /**
   * Applies the rules until they yield a contradiction or nothing new, or the graph's work exceeds `budget`. Passes each
   * derived order of two writers to `onOrder`, with the index of its conclusion.
   */
  derive(budget: number, onOrder: (from: number, to: number, conclusion: number) => void): Contradiction | undefined {
    const { graph, reachability } = this;
    const { writes, writer, writeKey, reader, readKey, readOf } = this.observed;
    const order = (earlier: number, later: number, from: number, to: number): void => {
      if (this.order(earlier, later, [from, to]))
        onOrder(writer[earlier]!, writer[later]!, this.conclusions.length - 1);
    };
    for (let checkpoint = NONE; ; ) {
      const cycleLinks = graph.cycle(this.time.byReturn);
      if (cycleLinks !== undefined) return { cycleLinks: this.betweenTransactions(cycleLinks), known: [] };
      if (checkpoint === graph.checkpoint || !reachability.update(budget)) return undefined;
      this.premises = checkpoint = graph.checkpoint;
      const committed = this.latestWrites(0);
      const overwritten = this.conflictOffset === 0 ? committed : this.latestWrites(this.conflictOffset);
      for (let w = 0; w < writes && graph.work <= budget; w++) {
        const earlier = overwritten(writeKey[w]!, writer[w]!, writer[w]!);
        for (const other of earlier) order(other, w, this.conflictOffset + writer[other]!, writer[w]!);
        if (earlier.length === 0) this.order(writes + writeKey[w]!, w);
      }
      for (let r = 0; r < reader.length && graph.work <= budget; r++) {
        const [version, node] = [readOf[r]!, this.readOffset + reader[r]!];
        for (const other of version < writes ? committed(readKey[r]!, node, reader[r]!) : []) {
          if (!reachability.reaches(writer[other]!, writer[version]!)) order(other, version, writer[other]!, node);
        }
      }
    }
  }

  /** Orders the transactions, each midway between its earliest and latest place. Skips an edge of each cycle. */
  estimatedOrder(): Int32Array {
    const { graph } = this;
    graph.sortTopologically(this.time.byReturn);
    const [depth, height] = [int32Column(graph.nodes), int32Column(graph.nodes)];
    for (const node of graph.order) {
      graph.forEachPredecessor(node, (before) => {
        depth[node] = Math.max(depth[node]!, depth[before]! + 1);
      });
    }
    for (const node of graph.order.toReversed()) {
      graph.forEachPredecessor(node, (before) => {
        height[before] = Math.max(height[before]!, height[node]! + 1);
      });
    }
    return this.time.byReturn.toSorted((a, b) => depth[a]! - height[a]! - (depth[b]! - height[b]!));
  }

  /** Adds the edges for the order of two versions, which the path between two nodes forces. Returns whether it is new. */
  private order(version: number, later: number, path?: readonly [from: number, to: number]): boolean {
    const { graph } = this;
    const { writes, writer, reader, readers, readerStart } = this.observed;
    // A list can show only the first appends of a transaction, whose last append then seems to follow itself.
    if (version === later || this.ordered.has(version * writes + later)) return false;
    this.ordered.add(version * writes + later);
    const to = writer[later]!;
    let [kind, reason] = [OVERWROTE, NONE];
    if (version < writes) {
      const pair = { from: writer[version]!, to, kind: NEXT, reason: later };
      const { premises } = this;
      const justifyingPath = (): Link[] =>
        path ? this.betweenTransactions(graph.path(...path, -1, Infinity, premises)!) : [];
      // Only a contradiction needs the paths.
      reason = this.conclusions.push(new LazyConclusion(() => [[pair], justifyingPath()])) - 1;
      kind = INFERRED;
      graph.learn(pair.from, this.conflictOffset + to, kind, reason);
    }
    for (let i = readerStart[version]!; i < readerStart[version + 1]!; i++) {
      if (reader[readers[i]!] !== to) graph.learn(this.readOffset + reader[readers[i]!]!, to, kind, reason);
    }
    graph.work += edgeCost * (1 + readerStart[version + 1]! - readerStart[version]!);
    return true;
  }

  /** Indexes the writes by key and by the chain of the node `offset + writer`. */
  private latestWrites(offset: number): LatestWrites {
    const { graph, reachability } = this;
    const { keys, writes, writer, writeKey } = this.observed;
    const chainOf = (w: number): number => reachability.chainOf[offset + writer[w]!]!;
    const rankOf = (w: number): number => reachability.rank[offset + writer[w]!]!;
    const sorted = int32Column(writes)
      .map((_, w) => w)
      .sort((a, b) => writeKey[a]! - writeKey[b]! || chainOf(a) - chainOf(b) || rankOf(a) - rankOf(b));
    const ranks = sorted.map(rankOf);
    // A run consists of the writes of one chain to one key.
    const [keyStart, runEnd] = [int32Column(keys).fill(writes), int32Column(writes)];
    for (let i = writes - 1; i >= 0; i--) {
      const key = writeKey[sorted[i]!]!;
      runEnd[i] = keyStart[key] !== writes && chainOf(sorted[i]!) === chainOf(sorted[i + 1]!) ? runEnd[i + 1]! : i + 1;
      keyStart[key] = i;
    }
    return (key, node, excluded) => {
      let latest: number[] = [];
      for (let run = keyStart[key]!; run < writes && writeKey[sorted[run]!] === key; run = runEnd[run]!) {
        let index = lastUpTo(ranks, reachability.lastBefore(chainOf(sorted[run]!), node), run, runEnd[run]!);
        if (index >= run && writer[sorted[index]!] === excluded) index--;
        graph.work += 1 + latest.length;
        if (index < run) continue;
        const t = writer[sorted[index]!]!;
        if (latest.some((w) => reachability.reaches(t, writer[w]!))) continue;
        latest = latest.filter((w) => !reachability.reaches(writer[w]!, t));
        latest.push(sorted[index]!);
      }
      return latest;
    };
  }

  /** Replaces each read point by its transaction. Real-time nodes keep numbers beyond all transactions. */
  private betweenTransactions(links: readonly Link[]): Link[] {
    const { length } = this.observed;
    const transactionOf = (node: number): number => (node < length ? node : node - this.readOffset);
    const outer = links.map((link) => ({ ...link, from: transactionOf(link.from), to: transactionOf(link.to) }));
    return joinTimeSteps(outer.filter(({ from, to }) => from !== to));
  }
}

/** The cost of storing an edge, in edge visits. It bounds the memory that a budget can take. */
const edgeCost = 100;

class LazyConclusion implements Justification {
  private readonly paths: () => Justification['known'];

  constructor(paths: () => Justification['known']) {
    this.paths = paths;
  }

  get known(): Justification['known'] {
    return this.paths();
  }
}
