/**
 * Infers the dependencies between rw-register transactions from partial version orders (Alvaro and Kingsbury 2020,
 * sections 4.2 and 5.2). An edge's reason is a micro-op: the read for wr, and otherwise the earlier transaction's read
 * or write of the older version.
 *
 * The initial version precedes all others. Otherwise, version u is known to precede version v in two ways:
 *
 * - Writes follow reads: the transaction that installed v had read u. The opposite order would put u's writer both
 *   before and after that transaction, which is G1c. The inference therefore holds for read-committed and above.
 * - Process or real-time order: one transaction touched u before another touched v. The opposite order would form a
 *   cycle with that order edge: G0 if both wrote, G1c if the first read u and the second wrote v, and otherwise a cycle
 *   with a single rw from the read of v. The inference holds for models that prohibit those cycles.
 *
 * A model that prohibits a cycle with an rw edge prohibits all of the above, so rw edges can always use these
 * inferences. Between the writers of u and v, a ww edge is redundant in the first two order cases, because an order
 * edge, possibly after a wr, already connects them. In the third case the edge is recorded as rw, so that a cycle
 * through it is as severe as the one that the opposite order would form.
 *
 * If the user asserts an order, its edges are unconditional.
 */
import { groupsBy, int32Column, uint8Column } from '../../columns.ts';
import { addTo } from '../../group-by.ts';
import { numberComponents } from '../../strong-components.ts';
import { allow, nodesOnOrAfterCycles } from '../components.ts';
import {
  BY_COMMITTED_READS,
  BY_PROCESS,
  BY_REALTIME,
  type Graph,
  GraphBuilder,
  ONWARD,
  type Order,
  onlyCommon,
  RW,
  WR,
  WW,
} from '../graph.ts';
import { COMMITTED, type Transactions } from '../transactions.ts';
import { eachNext, type Lifetimes, NEVER } from './next-versions.ts';
import { NO_VERSION, NO_WRITER, type RegisterVersions } from './register-versions.ts';
import { firstOf, lastOf, type Touch, touchesOf } from './touches.ts';

/** How an order is used: `asserted` for every model, `inferred` for models that guarantee it, or not at all. */
export type Source = 'asserted' | 'inferred' | undefined;

export interface Sources {
  readonly writesFollowReads: Source;
  /** Per-key process order. */
  readonly process: Source;
  /** Per-key real-time order. */
  readonly realTime: Source;
  /** Whether an indeterminate transaction counts as committed if one of its writes was read. */
  readonly byReads: boolean;
}

export interface RegisterGraphs {
  readonly transactions: Graph;
  /**
   * The version graph, whose ww edges come from the asserted orders. Transitive edges may be omitted. Undefined if
   * nothing is asserted.
   */
  readonly versions: Graph | undefined;
}

/** Above this number of reader-writer pairs, the edges go through a junction. */
const pairsMax = 16;

/** Builds both graphs. Linear in the micro-ops, apart from sorting versions by time. */
export function registerGraphs(
  transactions: Transactions,
  versions: RegisterVersions,
  sources: Sources,
  order: Order | undefined,
): RegisterGraphs {
  const build = new Build(transactions, versions, sources);
  const ordered = build.versionOrders();
  build.reads();
  build.keys();
  return { transactions: build.graph.build(order), versions: ordered };
}

/**
 * Returns the write that installed each version, or NOBODY if its writer is ambiguous or may not have taken effect.
 * With `byReads`, an indeterminate transaction installs all of its writes if any was read. That read may have been
 * dirty, but rw edges need no flag for this, because every model that prohibits a cycle with rw also prohibits dirty
 * reads.
 */
function nodesOf({ length, microOps, fate }: Transactions, versions: RegisterVersions, byReads: boolean): Int32Array {
  const { ambiguous, installer, readerStart } = versions;
  const happened = uint8Column(length);
  for (let t = 0; t < length; t++) if (fate[t] === COMMITTED) happened[t] = 1;
  const node = int32Column(installer.length);
  node.set(installer);
  for (const version of ambiguous.keys()) node[version] = NO_WRITER;
  for (let v = 0; byReads && v < node.length; v++) {
    if (node[v] !== NO_WRITER && readerStart[v + 1]! > readerStart[v]!) happened[microOps.transaction[node[v]!]!] = 1;
  }
  for (let v = 0; v < node.length; v++) {
    if (node[v] !== NO_WRITER && happened[microOps.transaction[node[v]!]!] === 0) node[v] = NO_WRITER;
  }
  return node;
}

class Build {
  readonly graph: GraphBuilder;
  /** Set during the first pass, which collects only the asserted version order. */
  private versionGraph: GraphBuilder | undefined;
  /** Each version's strongly connected component. Undefined unless the asserted version order has a cycle. */
  private component: Int32Array | undefined;
  private readonly transactions: Transactions;
  private readonly versions: RegisterVersions;
  private readonly sources: Sources;
  private readonly lifetimes: Lifetimes;
  /** The write that installed each version, or NOBODY. */
  private readonly node: Int32Array;
  private readonly stampOf: Int32Array;
  private stamps = 0;

  constructor(transactions: Transactions, versions: RegisterVersions, sources: Sources) {
    this.transactions = transactions;
    this.versions = versions;
    this.sources = sources;
    this.graph = new GraphBuilder(transactions.length);
    const { length } = versions;
    this.node = nodesOf(transactions, versions, sources.byReads);
    this.stampOf = int32Column(length);
    const timed = sources.realTime === undefined ? 0 : length;
    this.lifetimes = {
      firstReturn: int32Column(timed).fill(NEVER),
      lastInvoked: int32Column(timed).fill(-1),
      written: int32Column(timed),
    };
    if (timed === 0) return;
    const { microOps, invocation } = transactions;
    for (let v = 0; v < length; v++) {
      const installer = versions.installer[v]!;
      if (installer !== NO_WRITER) this.lifetimes.written[v] = invocation[microOps.transaction[installer]!]!;
    }
  }

  /**
   * Builds the version graph from the asserted orders. Orderings between versions in the same cycle are not turned into
   * edges between transactions.
   */
  versionOrders(): Graph | undefined {
    const { writesFollowReads, process, realTime } = this.sources;
    if (![writesFollowReads, process, realTime].includes('asserted')) return undefined;
    this.versionGraph = new GraphBuilder(this.versions.length);
    this.keys();
    const graph = this.versionGraph.build();
    this.versionGraph = undefined;
    const cyclic = nodesOnOrAfterCycles(graph);
    if (cyclic.length > 0) {
      this.component = numberComponents(
        graph,
        allow(() => true),
      ).of;
    }
    return graph;
  }

  /** Adds the wr edges. */
  reads(): void {
    const { transactions, versions, graph, node } = this;
    const { of } = versions;
    const { transaction } = transactions.microOps;
    for (const m of versions.readers) {
      const writer = node[of[m]!]!;
      if (writer !== NO_WRITER) graph.add(transaction[writer]!, transaction[m]!, WR, m);
    }
  }

  /** Adds the edges that follow from each key's version order. */
  keys(): void {
    const { transactions, versions, sources } = this;
    const { microOps, keys } = transactions;
    const microOpsByKey = groupsBy(microOps.key, keys.length);
    const versionsByKey = groupsBy(versions.key, keys.length);
    for (let k = 0; k < keys.length; k++) {
      const ofKey = versionsByKey.of(k);
      const touches = touchesOf(transactions, versions, microOpsByKey.of(k));
      this.initial(versions.initial[k]!, ofKey);
      if (sources.writesFollowReads !== undefined) this.writesFollowReads(touches);
      if (sources.process !== undefined) this.processOrder(touches, versions.initial[k]!);
      if (sources.realTime !== undefined) this.realTime(touches, ofKey, versions.initial[k]!);
    }
  }

  private initial(initial: number, ofKey: Int32Array): void {
    const { versions, node, versionGraph } = this;
    if (initial === NO_VERSION || versions.ambiguous.has(initial)) return;
    const later: number[] = [];
    for (const v of ofKey) {
      if (v === initial) continue;
      if (node[v] !== NO_WRITER) later.push(v);
      versionGraph?.add(initial, v, WW);
    }
    if (versionGraph === undefined) this.link(initial, later, RW);
  }

  private writesFollowReads(touches: readonly Touch[]): void {
    const isAsserted = this.sources.writesFollowReads === 'asserted';
    const pairs: Pairs = new Map();
    for (const { read, written } of touches) {
      if (read === NO_VERSION || written === NO_VERSION || read === written || this.isInitial(read)) continue;
      addTo(pairs, read, written);
      if (isAsserted) this.versionGraph?.add(read, written, WW);
    }
    if (this.versionGraph !== undefined) return;
    this.eachPair(pairs, (version, next) => {
      if (isAsserted) this.linkAsserted(version, next);
      else this.link(version, next, RW | BY_COMMITTED_READS);
    });
  }

  private processOrder(touches: readonly Touch[], initial: number): void {
    const { transactions, sources } = this;
    const isAsserted = sources.process === 'asserted';
    const last = new Map<number, number>();
    const found: Pairs = new Map();
    const all: Pairs = new Map();
    for (const touch of touches) {
      const t = touch.transaction;
      const isCommitted = transactions.fate[t] === COMMITTED;
      if (!isCommitted && !sources.byReads) continue;
      const process = transactions.process[t]!;
      const version = last.get(process) ?? NO_VERSION;
      const next = firstOf(touch, initial);
      if (version !== NO_VERSION && next !== NO_VERSION && version !== next && version !== initial) {
        addTo(all, version, next);
        if (next === touch.read) addTo(found, version, next);
        if (isAsserted) this.versionGraph?.add(version, next, WW);
      }
      if (isCommitted) {
        const left = lastOf(touch);
        if (left !== NO_VERSION) last.set(process, left);
      }
    }
    if (this.versionGraph !== undefined) return;
    this.eachPair(all, (version, next) => {
      if (isAsserted) this.linkAsserted(version, next);
      else this.link(version, next, RW | BY_PROCESS);
    });
    if (!isAsserted) this.eachPair(found, (version, next) => this.linkWrites(version, next, RW | BY_PROCESS));
  }

  private realTime(touches: readonly Touch[], ofKey: Int32Array, initial: number): void {
    const { transactions, versions, lifetimes, node } = this;
    const { fate, invocation, completion } = transactions;
    const isAsserted = this.sources.realTime === 'asserted';
    const { firstReturn, lastInvoked } = lifetimes;
    const returns = (v: number, t: number): void => {
      if (v !== NO_VERSION && completion[t]! < firstReturn[v]!) firstReturn[v] = completion[t]!;
    };
    const invokes = (v: number, t: number): void => {
      if (v !== NO_VERSION && invocation[t]! > lastInvoked[v]!) lastInvoked[v] = invocation[t]!;
    };
    for (const touch of touches) {
      const { transaction: t, read, written } = touch;
      if (isAsserted) {
        invokes(firstOf(touch, initial), t);
        if (fate[t] === COMMITTED) returns(lastOf(touch), t);
        continue;
      }
      for (const v of [read, written]) {
        invokes(v, t);
        if (fate[t] === COMMITTED) returns(v, t);
      }
    }
    const known = Array.from(ofKey).filter((v) => !versions.ambiguous.has(v));
    const { versionGraph } = this;
    if (versionGraph !== undefined) {
      if (!isAsserted) return;
      const isKnown = (): boolean => true;
      eachNext(known, isKnown, lifetimes, false, (version, next) => {
        for (const later of next) versionGraph.add(version, later, WW);
      });
      return;
    }
    const others = known.filter((v) => v !== initial);
    const hasNode = (v: number): boolean => node[v] !== NO_WRITER;
    eachNext(others, hasNode, lifetimes, !isAsserted, (version, next) => {
      if (isAsserted) this.linkAsserted(version, next);
      else this.linkLate(version, next);
    });
  }

  private isInitial(version: number): boolean {
    return this.versions.initial[this.versions.key[version]!] === version;
  }

  /** Adds ww and rw edges, except between versions in the same cycle. */
  private linkAsserted(version: number, later: readonly number[]): void {
    const { component } = this;
    const apart = component === undefined ? later : later.filter((v) => component[v] !== component[version]);
    this.linkWrites(version, apart, WW);
    this.link(version, apart, RW);
  }

  /** Adds an edge from the version's writer to the writer of each later version. */
  private linkWrites(version: number, later: readonly number[], kind: number): void {
    const { transactions, graph, node } = this;
    const { fate, microOps } = transactions;
    const { transaction } = microOps;
    const writer = node[version]!;
    if (writer === NO_WRITER) return;
    for (const v of later) {
      const next = node[v]!;
      if (next === NO_WRITER) continue;
      const areSure = fate[transaction[writer]!] === COMMITTED && fate[transaction[next]!] === COMMITTED;
      graph.add(transaction[writer]!, transaction[next]!, areSure ? kind : kind | BY_COMMITTED_READS, writer);
    }
  }

  /** Adds an edge from each of the version's readers to the writer of each later version. */
  private link(version: number, later: readonly number[], kind: number): void {
    const { transactions, versions, graph, node } = this;
    const { transaction } = transactions.microOps;
    const { readers } = versions;
    const start = versions.readerStart[version]!;
    const end = versions.readerStart[version + 1]!;
    if (start === end) return;
    const writers: number[] = [];
    for (const v of later) if (node[v] !== NO_WRITER) writers.push(transaction[node[v]!]!);
    const count = end - start;
    if (count * writers.length <= Math.max(pairsMax, count + writers.length)) {
      for (let i = start; i < end; i++) {
        const reader = readers[i]!;
        for (const writer of writers) graph.add(transaction[reader]!, writer, kind, reader);
      }
      return;
    }
    const own = onlyCommon(transaction, readers.subarray(start, end), writers);
    const junction = graph.junction();
    for (let i = start; i < end; i++) {
      const reader = readers[i]!;
      if (transaction[reader] !== own) graph.add(transaction[reader]!, junction, kind, reader);
      else for (const writer of writers) graph.add(own, writer, kind, reader);
    }
    for (const writer of writers) graph.add(junction, writer, ONWARD);
  }

  /**
   * Adds an edge from each transaction that touched the version to the writer of each later version. Skips pairs that
   * real-time order already connects.
   */
  private linkLate(version: number, later: readonly number[]): void {
    const { transactions, versions, graph, node } = this;
    const { completion, invocation, fate, microOps } = transactions;
    const { transaction } = microOps;
    const kind = RW | BY_REALTIME;
    const { readers } = versions;
    const start = versions.readerStart[version]!;
    const end = versions.readerStart[version + 1]!;
    const isLate = (m: number, next: number): boolean => {
      const t = transaction[m]!;
      return fate[t] !== COMMITTED || completion[t]! > invocation[next]!;
    };
    const writer = node[version]!;
    let late = 0;
    for (const v of later) {
      const next = transaction[node[v]!]!;
      if (writer !== NO_WRITER && isLate(writer, next)) graph.add(transaction[writer]!, next, kind, writer);
      for (let i = start; i < end; i++) if (isLate(readers[i]!, next)) late++;
    }
    if (late === 0) return;
    if (late > Math.max(pairsMax, end - start + later.length)) {
      this.link(version, later, kind);
      return;
    }
    for (const v of later) {
      const next = transaction[node[v]!]!;
      for (let i = start; i < end; i++) {
        if (isLate(readers[i]!, next)) graph.add(transaction[readers[i]!]!, next, kind, readers[i]!);
      }
    }
  }

  /** Calls `visit` with each version and its deduplicated successors. */
  private eachPair(pairs: Pairs, visit: (version: number, later: readonly number[]) => void): void {
    for (const [version, later] of pairs) {
      const stamp = ++this.stamps;
      visit(
        version,
        later.filter((v) => {
          const isNew = this.stampOf[v] !== stamp;
          this.stampOf[v] = stamp;
          return isNew;
        }),
      );
    }
  }
}

type Pairs = Map<number, number[]>;
