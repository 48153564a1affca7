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
import { kindFilter, nodesOnOrAfterCycles } from '../components.ts';
import {
  BY_COMMITTED_READS,
  BY_PROCESS,
  BY_REALTIME,
  type Graph,
  GraphBuilder,
  linkReadsToWrites,
  type Order,
  pairsMax,
  RW,
  WR,
  WW,
} from '../graph.ts';
import { COMMITTED, type Transactions } from '../transactions.ts';
import { firstOf, type KeyAccess, keyAccessesOf, lastOf } from './key-accesses.ts';
import { forEachSuccessors, type Lifetimes, NEVER } from './next-versions.ts';
import { NO_VERSION, NO_WRITER, type RegisterVersions } from './register-versions.ts';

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

/** Builds both graphs. Linear in the micro-ops, apart from sorting versions by time. */
export function registerGraphs(
  transactions: Transactions,
  versions: RegisterVersions,
  sources: Sources,
  order: Order | undefined,
): RegisterGraphs {
  const builder = new RegisterGraphBuilder(transactions, versions, sources);
  const ordered = builder.versionOrders();
  builder.addReadEdges();
  builder.addVersionEdges();
  return { transactions: builder.graph.build(order), versions: ordered };
}

/**
 * Returns the write that installed each version, or NO_WRITER if its writer is ambiguous or may not have taken effect.
 * With `byReads`, an indeterminate transaction installs all of its writes if any was read. That read may have been
 * dirty, but rw edges need no flag for this, because every model that prohibits a cycle with rw also prohibits dirty
 * reads.
 */
function certainInstallers(
  { length, microOps, fate }: Transactions,
  versions: RegisterVersions,
  byReads: boolean,
): Int32Array {
  const { ambiguous, installer, readerStart } = versions;
  const happened = uint8Column(length);
  for (let t = 0; t < length; t++) if (fate[t] === COMMITTED) happened[t] = 1;
  const installerOf = int32Column(installer.length);
  installerOf.set(installer);
  for (const version of ambiguous.keys()) installerOf[version] = NO_WRITER;
  for (let v = 0; byReads && v < installerOf.length; v++) {
    if (installerOf[v] !== NO_WRITER && readerStart[v + 1]! > readerStart[v]!)
      happened[microOps.transaction[installerOf[v]!]!] = 1;
  }
  for (let v = 0; v < installerOf.length; v++) {
    if (installerOf[v] !== NO_WRITER && happened[microOps.transaction[installerOf[v]!]!] === 0)
      installerOf[v] = NO_WRITER;
  }
  return installerOf;
}

class RegisterGraphBuilder {
  readonly graph: GraphBuilder;
  /** Set during the first pass, which collects only the asserted version order. */
  private versionGraph: GraphBuilder | undefined;
  /** Each version's strongly connected component. Undefined unless the asserted version order has a cycle. */
  private component: Int32Array | undefined;
  private readonly transactions: Transactions;
  private readonly versions: RegisterVersions;
  private readonly sources: Sources;
  private readonly lifetimes: Lifetimes;
  /** The write that installed each version, or NO_WRITER. */
  private readonly installerOf: Int32Array;
  private readonly stampOf: Int32Array;
  private stamps = 0;

  constructor(transactions: Transactions, versions: RegisterVersions, sources: Sources) {
    this.transactions = transactions;
    this.versions = versions;
    this.sources = sources;
    this.graph = new GraphBuilder(transactions.length);
    const { length } = versions;
    this.installerOf = certainInstallers(transactions, versions, sources.byReads);
    this.stampOf = int32Column(length);
    const timedCount = sources.realTime === undefined ? 0 : length;
    this.lifetimes = {
      firstReturn: int32Column(timedCount).fill(NEVER),
      lastInvoked: int32Column(timedCount).fill(-1),
      written: int32Column(timedCount),
    };
    if (timedCount === 0) return;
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
    this.addVersionEdges();
    const graph = this.versionGraph.build();
    this.versionGraph = undefined;
    const cyclic = nodesOnOrAfterCycles(graph);
    if (cyclic.length > 0) {
      this.component = numberComponents(
        graph,
        kindFilter(() => true),
      ).of;
    }
    return graph;
  }

  /** Adds the wr edges. */
  addReadEdges(): void {
    const { transactions, versions, graph, installerOf } = this;
    const { versionOf } = versions;
    const { transaction } = transactions.microOps;
    for (const m of versions.readers) {
      const writer = installerOf[versionOf[m]!]!;
      if (writer !== NO_WRITER) graph.add(transaction[writer]!, transaction[m]!, WR, m);
    }
  }

  /** Adds the edges that follow from each key's version order. */
  addVersionEdges(): void {
    const { transactions, versions, sources } = this;
    const { microOps, keys } = transactions;
    const microOpsByKey = groupsBy(microOps.key, keys.length);
    const versionsByKey = groupsBy(versions.key, keys.length);
    for (let k = 0; k < keys.length; k++) {
      const keyVersions = versionsByKey.of(k);
      const accesses = keyAccessesOf(transactions, versions, microOpsByKey.of(k));
      this.initial(versions.initial[k]!, keyVersions);
      if (sources.writesFollowReads !== undefined) this.writesFollowReads(accesses);
      if (sources.process !== undefined) this.processOrder(accesses, versions.initial[k]!);
      if (sources.realTime !== undefined) this.realTime(accesses, keyVersions, versions.initial[k]!);
    }
  }

  private initial(initial: number, keyVersions: Int32Array): void {
    const { versions, installerOf, versionGraph } = this;
    if (initial === NO_VERSION || versions.ambiguous.has(initial)) return;
    const later: number[] = [];
    for (const v of keyVersions) {
      if (v === initial) continue;
      if (installerOf[v] !== NO_WRITER) later.push(v);
      versionGraph?.add(initial, v, WW);
    }
    if (versionGraph === undefined) this.link(initial, later, RW);
  }

  private writesFollowReads(accesses: readonly KeyAccess[]): void {
    const isAsserted = this.sources.writesFollowReads === 'asserted';
    const pairs: Pairs = new Map();
    for (const { read, written } of accesses) {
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

  private processOrder(accesses: readonly KeyAccess[], initial: number): void {
    const { transactions, sources } = this;
    const isAsserted = sources.process === 'asserted';
    const last = new Map<number, number>();
    const readPairs: Pairs = new Map();
    const allPairs: Pairs = new Map();
    for (const access of accesses) {
      const t = access.transaction;
      const isCommitted = transactions.fate[t] === COMMITTED;
      if (!isCommitted && !sources.byReads) continue;
      const process = transactions.process[t]!;
      const version = last.get(process) ?? NO_VERSION;
      const next = firstOf(access, initial);
      if (version !== NO_VERSION && next !== NO_VERSION && version !== next && version !== initial) {
        addTo(allPairs, version, next);
        if (next === access.read) addTo(readPairs, version, next);
        if (isAsserted) this.versionGraph?.add(version, next, WW);
      }
      if (isCommitted) {
        const lastVersion = lastOf(access);
        if (lastVersion !== NO_VERSION) last.set(process, lastVersion);
      }
    }
    if (this.versionGraph !== undefined) return;
    this.eachPair(allPairs, (version, next) => {
      if (isAsserted) this.linkAsserted(version, next);
      else this.link(version, next, RW | BY_PROCESS);
    });
    if (!isAsserted) this.eachPair(readPairs, (version, next) => this.linkWrites(version, next, RW | BY_PROCESS));
  }

  private realTime(accesses: readonly KeyAccess[], keyVersions: Int32Array, initial: number): void {
    const { transactions, versions, lifetimes, installerOf } = this;
    const { fate, invocation, completion } = transactions;
    const isAsserted = this.sources.realTime === 'asserted';
    const { firstReturn, lastInvoked } = lifetimes;
    const recordCompletion = (v: number, t: number): void => {
      if (v !== NO_VERSION && completion[t]! < firstReturn[v]!) firstReturn[v] = completion[t]!;
    };
    const recordInvocation = (v: number, t: number): void => {
      if (v !== NO_VERSION && invocation[t]! > lastInvoked[v]!) lastInvoked[v] = invocation[t]!;
    };
    for (const access of accesses) {
      const { transaction: t, read, written } = access;
      if (isAsserted) {
        recordInvocation(firstOf(access, initial), t);
        if (fate[t] === COMMITTED) recordCompletion(lastOf(access), t);
        continue;
      }
      for (const v of [read, written]) {
        recordInvocation(v, t);
        if (fate[t] === COMMITTED) recordCompletion(v, t);
      }
    }
    const unambiguous = Array.from(keyVersions).filter((v) => !versions.ambiguous.has(v));
    const { versionGraph } = this;
    if (versionGraph !== undefined) {
      if (!isAsserted) return;
      const isKnown = (): boolean => true;
      forEachSuccessors(unambiguous, isKnown, lifetimes, false, (version, next) => {
        for (const later of next) versionGraph.add(version, later, WW);
      });
      return;
    }
    const nonInitial = unambiguous.filter((v) => v !== initial);
    const hasInstaller = (v: number): boolean => installerOf[v] !== NO_WRITER;
    forEachSuccessors(nonInitial, hasInstaller, lifetimes, !isAsserted, (version, next) => {
      if (isAsserted) this.linkAsserted(version, next);
      else this.linkConcurrent(version, next);
    });
  }

  private isInitial(version: number): boolean {
    return this.versions.initial[this.versions.key[version]!] === version;
  }

  /** Adds ww and rw edges, except between versions in the same cycle. */
  private linkAsserted(version: number, later: readonly number[]): void {
    const { component } = this;
    const outsideCycle = component === undefined ? later : later.filter((v) => component[v] !== component[version]);
    this.linkWrites(version, outsideCycle, WW);
    this.link(version, outsideCycle, RW);
  }

  /** Adds an edge from the version's writer to the writer of each later version. */
  private linkWrites(version: number, later: readonly number[], kind: number): void {
    const { transactions, graph, installerOf } = this;
    const { fate, microOps } = transactions;
    const { transaction } = microOps;
    const writer = installerOf[version]!;
    if (writer === NO_WRITER) return;
    for (const v of later) {
      const next = installerOf[v]!;
      if (next === NO_WRITER) continue;
      const areCommitted = fate[transaction[writer]!] === COMMITTED && fate[transaction[next]!] === COMMITTED;
      graph.add(transaction[writer]!, transaction[next]!, areCommitted ? kind : kind | BY_COMMITTED_READS, writer);
    }
  }

  /** Adds an edge from each of the version's readers to the writer of each later version. */
  private link(version: number, later: readonly number[], kind: number): void {
    const { transactions, versions, graph, installerOf } = this;
    const { transaction } = transactions.microOps;
    const { readers } = versions;
    const start = versions.readerStart[version]!;
    const end = versions.readerStart[version + 1]!;
    if (start === end) return;
    const writes = later.map((v) => installerOf[v]!).filter((write) => write !== NO_WRITER);
    linkReadsToWrites(graph, transaction, readers.subarray(start, end), writes, kind, 'read');
  }

  /**
   * Adds an edge from each transaction that touched the version to the writer of each later version. Skips pairs that
   * real-time order already connects.
   */
  private linkConcurrent(version: number, later: readonly number[]): void {
    const { transactions, versions, graph, installerOf } = this;
    const { completion, invocation, fate, microOps } = transactions;
    const { transaction } = microOps;
    const kind = RW | BY_REALTIME;
    const { readers } = versions;
    const start = versions.readerStart[version]!;
    const end = versions.readerStart[version + 1]!;
    const isConcurrent = (m: number, next: number): boolean => {
      const t = transaction[m]!;
      return fate[t] !== COMMITTED || completion[t]! > invocation[next]!;
    };
    const writer = installerOf[version]!;
    let concurrentCount = 0;
    for (const v of later) {
      const next = transaction[installerOf[v]!]!;
      if (writer !== NO_WRITER && isConcurrent(writer, next)) graph.add(transaction[writer]!, next, kind, writer);
      for (let i = start; i < end; i++) if (isConcurrent(readers[i]!, next)) concurrentCount++;
    }
    if (concurrentCount === 0) return;
    if (concurrentCount > Math.max(pairsMax, end - start + later.length)) {
      this.link(version, later, kind);
      return;
    }
    for (const v of later) {
      const next = transaction[installerOf[v]!]!;
      for (let i = start; i < end; i++) {
        if (isConcurrent(readers[i]!, next)) graph.add(transaction[readers[i]!]!, next, kind, readers[i]!);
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
