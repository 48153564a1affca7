/**
 * Indexes register versions: the (key, value) pairs that were written, or read by a committed transaction. The columns
 * record each version's writer and readers, in about 20 bytes per version and 17 per micro-op.
 */
import { int32Column, lazyGroups, uint8Column } from '../../columns.ts';
import { ABORTED, NIL, READ, type Transactions, UNKNOWN, WRITE } from '../transactions.ts';

export const NO_WRITER = -1;
export const NO_VERSION = -1;

export interface RegisterVersions {
  readonly length: number;
  /** Each version's key id. */
  readonly key: Int32Array;
  /** Each version's value id. */
  readonly value: Int32Array;
  /** The version that each micro-op wrote or read, or NO_VERSION if it is unknown. */
  readonly versionOf: Int32Array;
  /** Each key's initial version, or NO_VERSION if no transaction read or wrote the initial value. */
  readonly initial: Int32Array;
  /**
   * The write that installed each version, or NO_WRITER. It must be the last write to the key by a transaction that did
   * not abort.
   */
  readonly installer: Int32Array;
  /** For a version without an installer: an intermediate write of it, or else an aborted one, or NO_WRITER. */
  readonly otherWriter: Int32Array;
  /** The versions with more than one possible writer, each with two such writes. The initial version repeats one. */
  readonly ambiguous: ReadonlyMap<number, readonly [number, number]>;
  /**
   * The external reads of version v, which are their transactions' first micro-ops on the key, are
   * readers[readerStart[v]] to readers[readerStart[v + 1] - 1].
   */
  readonly readerStart: Int32Array;
  readonly readers: Int32Array;
  /** Each micro-op's predecessor on the same key in the same transaction, or -1. */
  readonly previous: Int32Array;
  /** 1 for each write that is its transaction's last to the key. */
  readonly isLast: Uint8Array;
}

/** Builds the index, in linear time. */
export function versionsOf(transactions: Transactions): RegisterVersions {
  const { length, kind } = transactions.microOps;
  const index = new VersionIndex(transactions);
  for (let t = 0; t < transactions.length; t++) index.add(t);
  const { versionOf, initial, installer, otherWriter, ambiguous, previous, isLast, length: versions } = index;
  const reads = lazyGroups(versions, length, (m) =>
    kind[m] === READ && previous[m]! < 0 ? versionOf[m]! : NO_VERSION,
  );
  return {
    length: versions,
    key: index.key.subarray(0, versions),
    value: index.value.subarray(0, versions),
    versionOf,
    initial,
    installer: installer.subarray(0, versions),
    otherWriter: otherWriter.subarray(0, versions),
    ambiguous,
    get readerStart() {
      return reads().start;
    },
    get readers() {
      return reads().members;
    },
    previous,
    isLast,
  };
}

/** The columns of `RegisterVersions` while they are filled. Those of versions have room for one per micro-op. */
class VersionIndex {
  length = 0;
  readonly key: Int32Array;
  readonly value: Int32Array;
  readonly installer: Int32Array;
  readonly otherWriter: Int32Array;
  readonly versionOf: Int32Array;
  readonly previous: Int32Array;
  readonly isLast: Uint8Array;
  readonly initial: Int32Array;
  readonly ambiguous = new Map<number, readonly [number, number]>();
  private readonly transactions: Transactions;
  /** Each key's latest micro-op and latest write. */
  private readonly latest: Int32Array;
  private readonly latestWrite: Int32Array;
  /** The first version with each value, which suffices if values are unique across keys. `table` has the others. */
  private readonly byValue: Int32Array;
  private table: HashTables | undefined;

  constructor(transactions: Transactions) {
    const { microOps, keys, values } = transactions;
    this.transactions = transactions;
    this.key = int32Column(microOps.length);
    this.value = int32Column(microOps.length);
    this.installer = int32Column(microOps.length);
    this.otherWriter = int32Column(microOps.length);
    this.versionOf = int32Column(microOps.length);
    this.previous = int32Column(microOps.length);
    this.isLast = uint8Column(microOps.length);
    this.initial = int32Column(keys.length).fill(NO_VERSION);
    this.latest = int32Column(keys.length).fill(-1);
    this.latestWrite = int32Column(keys.length).fill(-1);
    this.byValue = int32Column(values.length).fill(NO_VERSION);
  }

  /** Adds the next transaction. */
  add(t: number): void {
    const { versionOf, previous, isLast, latest, latestWrite } = this;
    const { start, kind, key, value } = this.transactions.microOps;
    const first = start[t]!;
    const end = start[t + 1]!;
    for (let m = first; m < end; m++) {
      const k = key[m]!;
      versionOf[m] = value[m] === UNKNOWN ? NO_VERSION : this.intern(k, value[m]!);
      previous[m] = latest[k]! >= first ? latest[k]! : -1;
      latest[k] = m;
      if (kind[m] !== WRITE) continue;
      if (latestWrite[k]! >= first) isLast[latestWrite[k]!] = 0;
      latestWrite[k] = m;
      isLast[m] = 1;
    }
    for (let m = first; m < end; m++) if (kind[m] === WRITE) this.addWrite(m);
  }

  private addWrite(m: number): void {
    const { installer, otherWriter, ambiguous } = this;
    const { fate, microOps } = this.transactions;
    const { transaction, value } = microOps;
    const v = this.versionOf[m]!;
    const other = otherWriter[v]!;
    if (fate[transaction[m]!] === ABORTED) {
      if (other === NO_WRITER) otherWriter[v] = m;
      return;
    }
    const earlierWrite = installer[v]! !== NO_WRITER ? installer[v]! : other;
    if (value[m] === NIL) ambiguous.set(v, [m, m]);
    else if (
      earlierWrite !== NO_WRITER &&
      transaction[earlierWrite] !== transaction[m] &&
      fate[transaction[earlierWrite]!] !== ABORTED
    ) {
      if (!ambiguous.has(v)) ambiguous.set(v, [earlierWrite, m]);
    }
    if (this.isLast[m] === 1) installer[v] = m;
    else if (other === NO_WRITER || fate[transaction[other]!] === ABORTED) otherWriter[v] = m;
  }

  private intern(key: number, value: number): number {
    let slots = value === NIL ? this.initial : this.byValue;
    let slot = value === NIL ? key : value;
    if (slots[slot] !== NO_VERSION && this.key[slots[slot]!] !== key) {
      this.table ??= new HashTables(this.transactions);
      slots = this.table.slots;
      slot = this.table.slotOf(key, value, this.value);
    }
    if (slots[slot] !== NO_VERSION) return slots[slot]!;
    const version = this.length++;
    this.key[version] = key;
    this.value[version] = value;
    this.installer[version] = this.otherWriter[version] = NO_WRITER;
    slots[slot] = version;
    return version;
  }
}

/** One open-addressing table of versions per key, stored contiguously because consecutive lookups usually share a key. */
class HashTables {
  readonly slots: Int32Array;
  private readonly start: Int32Array;

  constructor({ microOps, keys }: Transactions) {
    const counts = new Int32Array(keys.length);
    for (let m = 0; m < microOps.length; m++) counts[microOps.key[m]!]!++;
    this.start = new Int32Array(keys.length + 1);
    for (let k = 0; k < keys.length; k++) {
      this.start[k + 1] = this.start[k]! + (counts[k] === 0 ? 0 : 4 << (31 - Math.clz32(counts[k]!)));
    }
    this.slots = int32Column(this.start[keys.length]!).fill(NO_VERSION);
  }

  /** Returns the slot that holds the version, or the empty one in which it belongs. */
  slotOf(key: number, value: number, valueOfVersion: Int32Array): number {
    const start = this.start[key]!;
    const mask = this.start[key + 1]! - start - 1;
    for (let probe = Math.imul(value, 0x9e3779b1) >>> 7; ; probe++) {
      const slot = start + (probe & mask);
      if (this.slots[slot] === NO_VERSION || valueOfVersion[this.slots[slot]!] === value) return slot;
    }
  }
}
