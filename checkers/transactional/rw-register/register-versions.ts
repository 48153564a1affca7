/**
 * Indexes register versions: the (key, value) pairs that were written, or read by a committed transaction. The columns
 * record each version's writer and readers, in about 20 bytes per version and 17 per micro-op.
 */

import { int32Column, lazyGroups, uint8Column } from '../../columns.ts';
import { KeyTables } from '../key-tables.ts';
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
  const { microOps, keys, values, fate } = transactions;
  const { start, kind, key, value, transaction } = transactions.microOps;
  let count = 0;
  const ambiguous = new Map<number, readonly [number, number]>();
  let table: KeyTables | undefined;
  // The columns of versions have room for one version per micro-op.
  const versionKey = int32Column(microOps.length);
  const versionValue = int32Column(microOps.length);
  const installer = int32Column(microOps.length);
  const otherWriter = int32Column(microOps.length);
  const versionOf = int32Column(microOps.length);
  const previous = int32Column(microOps.length);
  const isLast = uint8Column(microOps.length);
  const initial = int32Column(keys.length).fill(NO_VERSION);
  /** Each key's latest micro-op and latest write. */
  const latest = int32Column(keys.length).fill(-1);
  const latestWrite = int32Column(keys.length).fill(-1);
  /** The first version with each value, which suffices if values are unique across keys. `table` has the others. */
  const byValue = int32Column(values.length).fill(NO_VERSION);

  for (let t = 0; t < transactions.length; t++) add(t);
  const reads = lazyGroups(count, microOps.length, (m) =>
    kind[m] === READ && previous[m]! < 0 ? versionOf[m]! : NO_VERSION,
  );
  return {
    length: count,
    key: versionKey.subarray(0, count),
    value: versionValue.subarray(0, count),
    versionOf,
    initial,
    installer: installer.subarray(0, count),
    otherWriter: otherWriter.subarray(0, count),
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

  /** Adds the next transaction. */
  function add(t: number): void {
    const first = start[t]!;
    const end = start[t + 1]!;
    for (let m = first; m < end; m++) {
      const k = key[m]!;
      versionOf[m] = value[m] === UNKNOWN ? NO_VERSION : intern(k, value[m]!);
      previous[m] = latest[k]! >= first ? latest[k]! : -1;
      latest[k] = m;
      if (kind[m] !== WRITE) continue;
      if (latestWrite[k]! >= first) isLast[latestWrite[k]!] = 0;
      latestWrite[k] = m;
      isLast[m] = 1;
    }
    for (let m = first; m < end; m++) if (kind[m] === WRITE) addWrite(m);
  }

  function addWrite(m: number): void {
    const v = versionOf[m]!;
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
    if (isLast[m] === 1) installer[v] = m;
    else if (other === NO_WRITER || fate[transaction[other]!] === ABORTED) otherWriter[v] = m;
  }

  function intern(key: number, value: number): number {
    let slots = value === NIL ? initial : byValue;
    let slot = value === NIL ? key : value;
    if (slots[slot] !== NO_VERSION && versionKey[slots[slot]!] !== key) {
      table ??= new KeyTables(transactions, versionValue, () => true);
      slots = table.slots;
      slot = table.slotOf(key, value);
    }
    if (slots[slot] !== NO_VERSION) return slots[slot]!;
    const version = count++;
    versionKey[version] = key;
    versionValue[version] = value;
    installer[version] = otherWriter[version] = NO_WRITER;
    slots[slot] = version;
    return version;
  }
}
