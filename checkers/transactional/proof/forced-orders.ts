/**
 * Derives the write orders that are forced under serializability, snapshot isolation, and prefix consistency. This is
 * the pruning of Cobra (Tan et al., OSDI 2020) and PolySI (Huang et al., VLDB 2023), on the graph of the points at which
 * transactions read and write. Two rules apply until nothing changes:
 *
 * - A write that precedes a read of its key precedes the version that was read.
 * - A write that precedes another write of its key was overwritten by it, so its readers precede that write too.
 *
 * Each round takes O((edges + reads + writes) × chains); see `Reachability`.
 */
import { lastUpTo } from '../../binary-search.ts';
import { int32Column } from '../../columns.ts';
import type { Moments } from './guarantees.ts';
import type { Observed } from './observed.ts';
import { FOLLOWS, INNER, type Link, NEXT, OVERWROTE, Precedence, READ_OF, withoutDetours } from './precedence.ts';
import { Reachability } from './reachability.ts';
import type { Conclusion, Contradiction } from './search.ts';
import type { TimeSteps } from './time-steps.ts';
import { NONE } from './version-orders.ts';

/** Returns a key's latest writes that precede `node`, except that of the transaction `own`. */
type LatestWrites = (key: number, node: number, own: number) => number[];

/** Transaction t writes at node t. If it reads at a separate point, that is node `length + t`. */
export class ForcedOrders {
  readonly graph: Precedence;
  private readonly observed: Observed;
  private readonly time: TimeSteps;
  private readonly conclusions: Conclusion[];
  /** The offsets from a transaction to the node at which it reads, and to the one that follows overwritten versions. */
  private readonly reading: number;
  private readonly conflicting: number;
  private readonly past: Reachability;
  /** The pairs of versions whose order is in the graph, each encoded as one number. */
  private readonly ordered = new Set<number>();
  /** The edges from which the current round draws its conclusions, as a checkpoint of the graph. */
  private premises = 0;

  /** The justification of each derived edge is appended to `conclusions`. */
  constructor(observed: Observed, { moments }: Moments, time: TimeSteps, conclusions: Conclusion[]) {
    const { length, reader, readOf, writer, writes, writeStart, successions } = observed;
    this.observed = observed;
    this.time = time;
    this.conclusions = conclusions;
    this.reading = moments === 'one' ? 0 : length;
    this.conflicting = moments === 'two-with-conflicts' ? length : 0;
    const graph = new Precedence(length + this.reading + time.nodes);
    time.addTo(graph, length + this.reading, (t) => this.reading + t);
    for (let t = 0; t < this.reading; t++) graph.add(length + t, t, INNER);
    for (let r = 0; r < reader.length; r++) {
      if (readOf[r]! < writes) graph.add(writer[readOf[r]!]!, this.reading + reader[r]!, READ_OF, r);
    }
    this.graph = graph.build();
    const isWriter = (t: number): boolean => writeStart[t] !== writeStart[t + 1];
    this.past = new Reachability(graph, (node) => node < length + this.conflicting && isWriter(node % length));
    for (let i = 0; i < successions.length; i += 2) this.order(successions[i]!, successions[i + 1]!);
  }

  /**
   * Applies the rules until they yield a contradiction or nothing new, or the graph's work exceeds `budget`. Passes each
   * derived order of two writers to `onOrder`, with the index of its conclusion.
   */
  derive(budget: number, onOrder: (from: number, to: number, conclusion: number) => void): Contradiction | undefined {
    const { graph, past } = this;
    const { writes, writer, writeKey, reader, readKey, readOf } = this.observed;
    const order = (earlier: number, later: number, from: number, to: number): void => {
      if (this.order(earlier, later, [from, to]))
        onOrder(writer[earlier]!, writer[later]!, this.conclusions.length - 1);
    };
    for (let known = NONE; ; ) {
      const circle = graph.cycle(this.time.byReturn);
      if (circle !== undefined) return { circle: this.betweenTransactions(circle), known: [] };
      if (known === graph.learned || !past.update(budget)) return undefined;
      this.premises = known = graph.learned;
      const committed = this.latestWrites(0);
      const overwritten = this.conflicting === 0 ? committed : this.latestWrites(this.conflicting);
      for (let w = 0; w < writes && graph.work <= budget; w++) {
        const earlier = overwritten(writeKey[w]!, writer[w]!, writer[w]!);
        for (const other of earlier) order(other, w, this.conflicting + writer[other]!, writer[w]!);
        if (earlier.length === 0) this.order(writes + writeKey[w]!, w);
      }
      for (let r = 0; r < reader.length && graph.work <= budget; r++) {
        const [version, node] = [readOf[r]!, this.reading + reader[r]!];
        for (const other of version < writes ? committed(readKey[r]!, node, reader[r]!) : []) {
          if (!past.reaches(writer[other]!, writer[version]!)) order(other, version, writer[other]!, node);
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
      const way = (): Link[] => (path ? this.betweenTransactions(graph.path(...path, -1, Infinity, premises)!) : []);
      // Only a contradiction needs the paths.
      reason = this.conclusions.push(new LazyConclusion(() => [[pair], way()])) - 1;
      kind = FOLLOWS;
      graph.learn(pair.from, this.conflicting + to, kind, reason);
    }
    for (let i = readerStart[version]!; i < readerStart[version + 1]!; i++) {
      if (reader[readers[i]!] !== to) graph.learn(this.reading + reader[readers[i]!]!, to, kind, reason);
    }
    graph.work += edgeCost * (1 + readerStart[version + 1]! - readerStart[version]!);
    return true;
  }

  /** Indexes the writes by key and by the chain of the node `offset + writer`. */
  private latestWrites(offset: number): LatestWrites {
    const { graph, past } = this;
    const { keys, writes, writer, writeKey } = this.observed;
    const chainOf = (w: number): number => past.chainOf[offset + writer[w]!]!;
    const rankOf = (w: number): number => past.rank[offset + writer[w]!]!;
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
    return (key, node, own) => {
      let latest: number[] = [];
      for (let run = keyStart[key]!; run < writes && writeKey[sorted[run]!] === key; run = runEnd[run]!) {
        let at = lastUpTo(ranks, past.lastBefore(chainOf(sorted[run]!), node), run, runEnd[run]!);
        if (at >= run && writer[sorted[at]!] === own) at--;
        graph.work += 1 + latest.length;
        if (at < run) continue;
        const t = writer[sorted[at]!]!;
        if (latest.some((w) => past.reaches(t, writer[w]!))) continue;
        latest = latest.filter((w) => !past.reaches(writer[w]!, t));
        latest.push(sorted[at]!);
      }
      return latest;
    };
  }

  /** Replaces each read point by its transaction. Real-time nodes keep numbers beyond all transactions. */
  private betweenTransactions(links: readonly Link[]): Link[] {
    const { length } = this.observed;
    const of = (node: number): number => (node < length ? node : node - this.reading);
    const outer = links.map((link) => ({ ...link, from: of(link.from), to: of(link.to) }));
    return withoutDetours(outer.filter(({ from, to }) => from !== to));
  }
}

/** The cost of storing an edge, in edge visits. It bounds the memory that a budget can take. */
const edgeCost = 100;

class LazyConclusion implements Conclusion {
  private readonly paths: () => Conclusion['known'];

  constructor(paths: () => Conclusion['known']) {
    this.paths = paths;
  }

  get known(): Conclusion['known'] {
    return this.paths();
  }
}
