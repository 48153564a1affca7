/**
 * Infers each key's version order from reads. Every earlier version is a prefix of a read, so a key's longest read
 * contains them all (Alvaro and Kingsbury 2020, section 4.2.1). Only reads by committed transactions count.
 */

import { type Value, valueKey, valuesEqual } from '../../../history/value.ts';
import { int32Column, uint8Column } from '../../columns.ts';
import { addTo } from '../../group-by.ts';
import { ABORTED, listRead, READ, type Transactions } from '../transactions.ts';
import { type AppendIndex, NO_WRITER } from './append-index.ts';
import { ellePrefers } from './same-length.ts';

/** The position of an append that is not in the version order. */
export const UNPLACED = -1;

export interface VersionOrders {
  /** The micro-op of each key's longest read, or -1 if every read was empty. See same-length.ts for ties. */
  readonly longest: Int32Array;
  /**
   * The versions of key k occupy positions [start[k], start[k + 1]), one per distinct element. The empty list has no
   * position.
   */
  readonly start: Int32Array;
  /** For each position, the micro-op that appended the version's last element, or NO_WRITER. */
  readonly writer: Int32Array;
  /** For each append, the position of its element, or UNPLACED if the longest read does not contain it. */
  readonly position: Int32Array;
  /** 1 for each read that is not a prefix of its key's longest read. Undefined if there is no such read. */
  readonly deviates: Uint8Array | undefined;
  /** 1 for each key whose longest read has a duplicate, so that a read's length does not identify its version. */
  readonly repeats: Uint8Array;
  /** For each key, the length of the shortest prefix of the longest read that contains each flaw, or Infinity. */
  readonly flaws: {
    /** An element from an aborted transaction. */
    readonly aborted: Float64Array;
    /** An element that no transaction appended. */
    readonly garbage: Float64Array;
    /** A repeated element. */
    readonly duplicate: Float64Array;
  };
}

/** Tracks each key's longest read incrementally. Linear in the total length of the reads. */
export class LongestReads {
  /** For each key, the micro-op of the longest read. `lists` holds its result. */
  readonly reads: number[] = [];
  readonly lists: (readonly Value[] | undefined)[] = [];
  /** The keys with a read that is not a prefix of the longest. */
  readonly divergentKeys = new Set<number>();

  add(microOp: number, key: number, list: readonly Value[]): void {
    const longestList = this.lists[key];
    if (longestList === undefined) {
      while (this.lists.length <= key) this.reads[this.lists.push(undefined) - 1] = -1;
      this.reads[key] = microOp;
      this.lists[key] = list;
      return;
    }
    const isLonger = list.length > longestList.length;
    if (!(isLonger ? isPrefix(longestList, list) : isPrefix(list, longestList))) this.divergentKeys.add(key);
    else if (!isLonger) return;
    if (!isLonger && (list.length < longestList.length || !ellePrefers(list, longestList))) return;
    this.reads[key] = microOp;
    this.lists[key] = list;
  }
}

/** Builds the version orders. Linear in the length of the longest reads, plus all reads of keys whose reads diverge. */
export function versionOrdersOf(
  transactions: Transactions,
  appends: AppendIndex,
  { reads, lists, divergentKeys }: LongestReads,
): VersionOrders {
  const { microOps, keys, fate, numberOf } = transactions;
  const { length, kind, key, size, transaction } = microOps;
  const longest = Int32Array.from({ length: keys.length }, (_, k) => reads[k] ?? -1);
  const start = int32Column(keys.length + 1);
  const position = int32Column(length).fill(UNPLACED);
  const repeats = uint8Column(keys.length);
  const infinities = () => new Float64Array(keys.length).fill(Number.POSITIVE_INFINITY);
  const flaws = { aborted: infinities(), garbage: infinities(), duplicate: infinities() };
  const recordFlaw = (flaw: Float64Array, k: number, elements: number): void => {
    if (elements < flaw[k]!) flaw[k] = elements;
  };
  let total = 0;
  for (const list of lists) total += list?.length ?? 0;
  const writer = int32Column(total);
  for (let k = 0, versionCount = 0; k < keys.length; k++) {
    const list = lists[k] ?? [];
    const garbage = new Set<string>();
    for (let i = 0; i < list.length; i++) {
      const m = appends.find(k, numberOf(list[i]!));
      if (m === NO_WRITER) {
        recordFlaw(flaws.garbage, k, i + 1);
        const name = valueKey(list[i]!);
        if (garbage.has(name)) {
          recordFlaw(flaws.duplicate, k, i + 1);
          repeats[k] = 1;
          continue;
        }
        garbage.add(name);
      } else if (fate[transaction[m]!] === ABORTED) recordFlaw(flaws.aborted, k, i + 1);
      if (m !== NO_WRITER && position[m] !== UNPLACED) {
        recordFlaw(flaws.duplicate, k, i + 1);
        repeats[k] = 1;
        continue;
      }
      if (m !== NO_WRITER) position[m] = versionCount;
      writer[versionCount++] = m;
    }
    start[k + 1] = versionCount;
  }

  let deviates: Uint8Array | undefined;
  if (divergentKeys.size > 0) {
    deviates = uint8Column(length);
    for (let m = 0; m < length; m++) {
      if (kind[m] !== READ || size[m]! <= 0 || !divergentKeys.has(key[m]!)) continue;
      if (!isPrefix(listRead(transactions, m), lists[key[m]!]!)) deviates[m] = 1;
    }
  }
  return { longest, start, writer, position, deviates, repeats, flaws };
}

/** Whether `list` is a prefix of `other`, which must be at least as long. */
function isPrefix(list: readonly Value[], other: readonly Value[]): boolean {
  for (let i = 0; i < list.length; i++) {
    const element = list[i]!;
    if (element !== other[i] && !valuesEqual(element, other[i]!)) return false;
  }
  return true;
}

/** Groups by key the appends that satisfy `counts` and are missing from the longest read. */
export function unplacedByKey({ microOps }: Transactions, position: Int32Array, counts: (microOp: number) => boolean) {
  const byKey = new Map<number, number[]>();
  for (let m = 0; m < microOps.length; m++)
    if (position[m] === UNPLACED && counts(m)) addTo(byKey, microOps.key[m]!, m);
  return byKey;
}
