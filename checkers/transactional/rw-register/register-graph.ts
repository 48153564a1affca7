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
import * as graphs from '../graph.ts';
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
  readonly transactions: graphs.Graph;
  /**
   * The version graph, whose ww edges come from the asserted orders. Transitive edges may be omitted. Undefined if
   * nothing is asserted.
   */
  readonly versions: graphs.Graph | undefined;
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

/** Builds both graphs. Linear in the micro-ops, apart from sorting versions by time. */
export function registerGraphs(
  transactions: Transactions,
  versions: RegisterVersions,
  sources: Sources,
  order: graphs.Order | undefined,
): RegisterGraphs {
  const { microOps, invocation, keys, fate, completion } = transactions;
  const { transaction } = transactions.microOps;
  const { length, versionOf } = versions;
  /** Set during the first pass, which collects only the asserted version order. */
  let versionGraph: graphs.GraphBuilder | undefined;
  /** Each version's strongly connected component. Undefined unless the asserted version order has a cycle. */
  let component: Int32Array | undefined;
  let stamps = 0;
  const graph = new graphs.GraphBuilder(transactions.length);
  /** The write that installed each version, or NO_WRITER. */
  const installerOf = certainInstallers(transactions, versions, sources.byReads);
  const stampOf = int32Column(length);
  const timedCount = sources.realTime === undefined ? 0 : length;
  const lifetimes: Lifetimes = {
    firstReturn: int32Column(timedCount).fill(NEVER),
    lastInvoked: int32Column(timedCount).fill(-1),
    written: int32Column(timedCount),
  };
  for (let v = 0; v < timedCount; v++) {
    const installer = versions.installer[v]!;
    if (installer !== NO_WRITER) lifetimes.written[v] = invocation[microOps.transaction[installer]!]!;
  }
  const ordered = versionOrders();
  addReadEdges();
  addVersionEdges();
  return { transactions: graph.build(order), versions: ordered };

  /**
   * Builds the version graph from the asserted orders. Orderings between versions in the same cycle are not turned into
   * edges between transactions.
   */
  function versionOrders(): graphs.Graph | undefined {
    const { writesFollowReads, process, realTime } = sources;
    if (![writesFollowReads, process, realTime].includes('asserted')) return undefined;
    versionGraph = new graphs.GraphBuilder(versions.length);
    addVersionEdges();
    const graph = versionGraph.build();
    versionGraph = undefined;
    const cyclic = nodesOnOrAfterCycles(graph);
    if (cyclic.length > 0) {
      component = numberComponents(
        graph,
        kindFilter(() => true),
      ).of;
    }
    return graph;
  }

  /** Adds the wr edges. */
  function addReadEdges(): void {
    for (const m of versions.readers) {
      const writer = installerOf[versionOf[m]!]!;
      if (writer !== NO_WRITER) graph.add(transaction[writer]!, transaction[m]!, graphs.WR, m);
    }
  }

  /** Adds the edges that follow from each key's version order. */
  function addVersionEdges(): void {
    const microOpsByKey = groupsBy(microOps.key, keys.length);
    const versionsByKey = groupsBy(versions.key, keys.length);
    for (let k = 0; k < keys.length; k++) {
      const keyVersions = versionsByKey.of(k);
      const accesses = keyAccessesOf(transactions, versions, microOpsByKey.of(k));
      initial(versions.initial[k]!, keyVersions);
      if (sources.writesFollowReads !== undefined) writesFollowReads(accesses);
      if (sources.process !== undefined) processOrder(accesses, versions.initial[k]!);
      if (sources.realTime !== undefined) realTime(accesses, keyVersions, versions.initial[k]!);
    }
  }

  function initial(initial: number, keyVersions: Int32Array): void {
    if (initial === NO_VERSION || versions.ambiguous.has(initial)) return;
    const later: number[] = [];
    for (const v of keyVersions) {
      if (v === initial) continue;
      if (installerOf[v] !== NO_WRITER) later.push(v);
      versionGraph?.add(initial, v, graphs.WW);
    }
    if (versionGraph === undefined) link(initial, later, graphs.RW);
  }

  function writesFollowReads(accesses: readonly KeyAccess[]): void {
    const isAsserted = sources.writesFollowReads === 'asserted';
    const pairs: Pairs = new Map();
    for (const { read, written } of accesses) {
      if (read === NO_VERSION || written === NO_VERSION || read === written || isInitial(read)) continue;
      addTo(pairs, read, written);
      if (isAsserted) versionGraph?.add(read, written, graphs.WW);
    }
    if (versionGraph !== undefined) return;
    eachPair(pairs, (version, next) => {
      if (isAsserted) linkAsserted(version, next);
      else link(version, next, graphs.RW | graphs.BY_COMMITTED_READS);
    });
  }

  function processOrder(accesses: readonly KeyAccess[], initial: number): void {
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
        if (isAsserted) versionGraph?.add(version, next, graphs.WW);
      }
      if (isCommitted) {
        const lastVersion = lastOf(access);
        if (lastVersion !== NO_VERSION) last.set(process, lastVersion);
      }
    }
    if (versionGraph !== undefined) return;
    eachPair(allPairs, (version, next) => {
      if (isAsserted) linkAsserted(version, next);
      else link(version, next, graphs.RW | graphs.BY_PROCESS);
    });
    if (!isAsserted) eachPair(readPairs, (version, next) => linkWrites(version, next, graphs.RW | graphs.BY_PROCESS));
  }

  function realTime(accesses: readonly KeyAccess[], keyVersions: Int32Array, initial: number): void {
    const isAsserted = sources.realTime === 'asserted';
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
    if (versionGraph !== undefined) {
      if (!isAsserted) return;
      const isKnown = (): boolean => true;
      forEachSuccessors(unambiguous, isKnown, lifetimes, false, (version, next) => {
        for (const later of next) versionGraph!.add(version, later, graphs.WW);
      });
      return;
    }
    const nonInitial = unambiguous.filter((v) => v !== initial);
    const hasInstaller = (v: number): boolean => installerOf[v] !== NO_WRITER;
    forEachSuccessors(nonInitial, hasInstaller, lifetimes, !isAsserted, (version, next) => {
      if (isAsserted) linkAsserted(version, next);
      else linkConcurrent(version, next);
    });
  }

  function isInitial(version: number): boolean {
    return versions.initial[versions.key[version]!] === version;
  }

  /** Adds ww and rw edges, except between versions in the same cycle. */
  function linkAsserted(version: number, later: readonly number[]): void {
    const outsideCycle = component === undefined ? later : later.filter((v) => component![v] !== component![version]);
    linkWrites(version, outsideCycle, graphs.WW);
    link(version, outsideCycle, graphs.RW);
  }

  /** Adds an edge from the version's writer to the writer of each later version. */
  function linkWrites(version: number, later: readonly number[], kind: number): void {
    const writer = installerOf[version]!;
    if (writer === NO_WRITER) return;
    for (const v of later) {
      const next = installerOf[v]!;
      if (next === NO_WRITER) continue;
      const areCommitted = fate[transaction[writer]!] === COMMITTED && fate[transaction[next]!] === COMMITTED;
      graph.add(
        transaction[writer]!,
        transaction[next]!,
        areCommitted ? kind : kind | graphs.BY_COMMITTED_READS,
        writer,
      );
    }
  }

  /** Adds an edge from each of the version's readers to the writer of each later version. */
  function link(version: number, later: readonly number[], kind: number): void {
    const { readers } = versions;
    const start = versions.readerStart[version]!;
    const end = versions.readerStart[version + 1]!;
    if (start === end) return;
    const writes = later.map((v) => installerOf[v]!).filter((write) => write !== NO_WRITER);
    graphs.linkReadsToWrites(graph, transaction, readers.subarray(start, end), writes, kind, 'read');
  }

  /**
   * Adds an edge from each transaction that touched the version to the writer of each later version. Skips pairs that
   * real-time order already connects.
   */
  function linkConcurrent(version: number, later: readonly number[]): void {
    const kind = graphs.RW | graphs.BY_REALTIME;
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
    if (concurrentCount > Math.max(graphs.pairsMax, end - start + later.length)) {
      link(version, later, kind);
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
  function eachPair(pairs: Pairs, visit: (version: number, later: readonly number[]) => void): void {
    for (const [version, later] of pairs) {
      const stamp = ++stamps;
      visit(
        version,
        later.filter((v) => {
          const isNew = stampOf[v] !== stamp;
          stampOf[v] = stamp;
          return isNew;
        }),
      );
    }
  }
}

type Pairs = Map<number, number[]>;
