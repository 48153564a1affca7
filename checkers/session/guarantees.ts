/** The four session guarantees, each checked on a single register. */
import { getOrInsert } from '../group-by.ts';
import { RETURNED } from '../models/calls.ts';
import { type Reason, VersionGraph } from './version-graph.ts';
import { INITIAL, NONE, type Versions } from './versions.ts';

export const sessionGuarantees = [
  'read-your-writes',
  'monotonic-reads',
  'monotonic-writes',
  'writes-follow-reads',
] as const;

/**
 * A session guarantee (Terry et al. 1994). A session is a process, and each key is checked separately.
 *
 * - `read-your-writes`: a process never reads a version older than its own completed writes.
 * - `monotonic-reads`: a process never reads a version older than one that it has already read.
 * - `monotonic-writes`: every process sees the writes of one process in the order in which they were made.
 * - `writes-follow-reads`: every process sees a write after the versions that its writer had read.
 */
export type SessionGuarantee = (typeof sessionGuarantees)[number];

/** A violation of a session guarantee. */
export type Finding =
  /** The version order has a cycle. Each step is justified by two calls of one process. */
  | { readonly kind: 'cycle'; readonly steps: readonly Reason[] }
  /** A call read the initial value after an earlier call of its process had read or written a newer one. */
  | { readonly kind: 'first'; readonly earlier: number; readonly later: number }
  /**
   * One process made the call `before` and then `after`. A reader saw the write of `after` first, and then the version
   * that `before` wrote or read.
   */
  | {
      readonly kind: 'order';
      readonly before: number;
      readonly after: number;
      readonly sawAfter: number;
      readonly sawBefore: number;
    };

/** The result of checking one guarantee on one register. */
export interface GuaranteeResult {
  readonly violation?: Finding;
  /** Evidence that either this guarantee or another one is violated. */
  readonly inconclusive?: Inconclusive;
}

export interface Inconclusive {
  readonly earlier: number;
  readonly later: number;
  readonly because: 'own-writes-out-of-order' | 'reads-go-back';
}

/**
 * Checks that each process reads versions in order. The guarantee is violated if no version order that starts with the
 * initial value allows the reads. Linear time.
 */
export function monotonicReads({ calls, read, count }: Versions): GuaranteeResult {
  const graph = new VersionGraph(count);
  const last = new Map<number, number>();
  for (let call = 0; call < calls.length; call++) {
    if (read[call]! < 0) continue;
    const process = calls.process[call]!;
    const earlier = last.get(process);
    last.set(process, call);
    if (earlier === undefined || read[earlier] === read[call]) continue;
    if (read[call] === INITIAL) return { violation: { kind: 'first', earlier, later: call } };
    graph.add(read[earlier]!, read[call]!, earlier, call);
  }
  const steps = graph.cycle();
  return steps === undefined ? {} : { violation: { kind: 'cycle', steps } };
}

/**
 * Checks that no process reads a version older than its own completed writes. The guarantee is violated if no version
 * order that starts with the initial value allows the reads.
 *
 * A process that reads its own superseded write is inconclusive without further evidence, because a system without
 * monotonic writes may have ordered that write last. Takes O(n log w) time for n ops and w writes per process.
 */
export function readYourWrites({ calls, read, written, writer, count }: Versions): GuaranteeResult {
  const graph = new VersionGraph(count);
  const writesByProcess = new Map<number, SessionWrites>();
  let inconclusive: Inconclusive | undefined;
  for (let call = 0; call < calls.length; call++) {
    const process = calls.process[call]!;
    const writes = writesByProcess.get(process);
    const version = read[call]!;
    if (writes !== undefined && version >= 0) {
      if (version === INITIAL) return { violation: { kind: 'first', earlier: writes.last, later: call } };
      const index = writes.indexOf(version);
      writes.before(index < 0 ? writes.count : index, (node) => graph.add(node, version, NONE, call));
      if (index >= 0) writes.after(index, (node) => graph.add(node, version, NONE, call));
      if (index >= 0 && index < writes.count - 1) {
        inconclusive ??= { earlier: writes.last, later: call, because: 'own-writes-out-of-order' };
      }
    }
    if (calls.fate[call] !== RETURNED || written[call] === NONE) continue;
    getOrInsert(writesByProcess, process, () => new SessionWrites(graph)).add(written[call]!, call);
  }
  const cycle = graph.cycle();
  if (cycle !== undefined) {
    const steps = cycle.map(({ version, later }) => ({ version, earlier: writer[version]!, later }));
    return { violation: { kind: 'cycle', steps } };
  }
  return inconclusive === undefined ? {} : { inconclusive };
}

/** One process's writes in order, grouped into blocks so that any range of them takes O(log w) graph nodes. */
class SessionWrites {
  private readonly graph: VersionGraph;
  /** `blocks[k]` holds the nodes for aligned blocks of 2^k writes. */
  private readonly blocks: number[][] = [[]];
  private readonly indexes = new Map<number, number>();
  /** The process's latest write call. */
  last = NONE;

  constructor(graph: VersionGraph) {
    this.graph = graph;
  }

  get count(): number {
    return this.blocks[0]!.length;
  }

  /** Records a write. If its version is ambiguous, only `last` is updated. */
  add(version: number, call: number): void {
    this.last = call;
    if (version < 0) return;
    this.indexes.set(version, this.count);
    let node = version;
    for (let level = 0; ; level++) {
      const blocks = this.blocks[level];
      if (blocks === undefined) {
        this.blocks.push([node]);
        return;
      }
      blocks.push(node);
      if (blocks.length % 2 === 1) return;
      node = this.graph.union(blocks.at(-2)!, node);
    }
  }

  /** Returns the version's index among these writes, or -1. */
  indexOf(version: number): number {
    return this.indexes.get(version) ?? -1;
  }

  /** Visits nodes that cover all writes before the index. */
  before(index: number, visit: (node: number) => void): void {
    this.visitRange(0, index, visit);
  }

  /** Visits nodes that cover all writes after the index. */
  after(index: number, visit: (node: number) => void): void {
    this.visitRange(index + 1, this.count, visit);
  }

  private visitRange(from: number, to: number, visit: (node: number) => void): void {
    while (from < to) {
      let level = 0;
      while (from % 2 ** (level + 1) === 0 && from + 2 ** (level + 1) <= to) level++;
      visit(this.blocks[level]![from / 2 ** level]!);
      from += 2 ** level;
    }
  }
}

/**
 * Checks that each process's writes are seen in order. The guarantee is violated if a process reads a write and then an
 * earlier completed write by the same writer. A reader whose own reads are not monotonic is inconclusive. Linear time.
 */
export function monotonicWrites(versions: Versions): GuaranteeResult {
  const { calls, writer } = versions;
  return outOfOrder(versions, (version, seen, report) => {
    const before = writer[version]!;
    const after = seen.get(calls.process[before]!);
    if (after === undefined || after.writer <= before || calls.fate[before] !== RETURNED) return;
    report(before, after.writer, after.readCall);
  });
}

/**
 * Checks that a write is seen after the versions that its writer had read. The guarantee is violated if a process reads
 * the write and then such a version. A reader whose own reads are not monotonic is inconclusive. Usually near linear,
 * and O(ops × processes) at worst.
 */
export function writesFollowReads(versions: Versions): GuaranteeResult {
  const { calls, read } = versions;
  // For each version, each process's first call that read it.
  const readers = new Map<number, Map<number, number>>();
  for (let call = 0; call < calls.length; call++) {
    if (read[call]! <= INITIAL) continue;
    const first = getOrInsert(readers, read[call]!, () => new Map());
    const process = calls.process[call]!;
    if (!first.has(process)) first.set(process, call);
  }
  return outOfOrder(versions, (version, seen, report) => {
    const first = readers.get(version)!;
    const processes = first.size < seen.size ? first.keys() : seen.keys();
    for (const process of processes) {
      const before = first.get(process);
      const after = seen.get(process);
      if (before === undefined || after === undefined || after.writer < before) continue;
      report(before, after.writer, after.readCall);
      return;
    }
  });
}

/** The latest write of one process that a reader has seen, and the read that saw it. */
interface SeenWrite {
  readonly writer: number;
  readonly readCall: number;
}

/**
 * Scans the reads, tracking the latest write that each reader has seen from each process. For each version read, `inspect`
 * reports a pair of calls by one process if that version belongs to `before` and the write of `after` was already seen.
 */
function outOfOrder(
  { calls, read, writer }: Versions,
  inspect: (
    version: number,
    seen: ReadonlyMap<number, SeenWrite>,
    report: (before: number, after: number, sawAfter: number) => void,
  ) => void,
): GuaranteeResult {
  const nonMonotonic = nonMonotonicReaders(calls.process, read);
  const seenBy = new Map<number, Map<number, SeenWrite>>();
  const last = new Map<number, number>();
  let violation: Finding | undefined;
  let inconclusive: Inconclusive | undefined;
  for (let call = 0; call < calls.length && violation === undefined; call++) {
    const version = read[call]!;
    const reader = calls.process[call]!;
    if (version <= INITIAL || last.get(reader) === version) continue;
    last.set(reader, version);
    const seen = getOrInsert(seenBy, reader, () => new Map());
    inspect(version, seen, (before, after, sawAfter) => {
      if (nonMonotonic.has(reader)) inconclusive ??= { earlier: sawAfter, later: call, because: 'reads-go-back' };
      else violation = { kind: 'order', before, after, sawAfter, sawBefore: call };
    });
    const writeCall = writer[version]!;
    const process = calls.process[writeCall]!;
    if ((seen.get(process)?.writer ?? NONE) < writeCall) seen.set(process, { writer: writeCall, readCall: call });
  }
  if (violation !== undefined) return { violation };
  return inconclusive === undefined ? {} : { inconclusive };
}

/** Returns the processes that read one version and then the initial version or one that they had read before it. */
function nonMonotonicReaders(process: Int32Array, read: Int32Array): Set<number> {
  const readers = new Set<number>();
  const versionsRead = new Map<number, Set<number>>();
  const last = new Map<number, number>();
  for (let call = 0; call < read.length; call++) {
    const version = read[call]!;
    const reader = process[call]!;
    if (version < 0 || last.get(reader) === version) continue;
    const versions = getOrInsert(versionsRead, reader, () => new Set());
    if (versions.has(version) || (version === INITIAL && versions.size > 0)) readers.add(reader);
    versions.add(version);
    last.set(reader, version);
  }
  return readers;
}
