/** Decides grow-only sets in time linear in the size of the reads, regardless of concurrency and crashes. */
import { isArray, isPair, type Value, ValueSet } from '../../../history/value.ts';
import { type Calls, CRASHED, REFUSED } from '../calls.ts';
import type { Decision } from '../model.ts';
import { ValueNumbers } from '../value-numbers.ts';
import { earliestContradiction } from './earliest.ts';
import { type Spans, spansOf } from './spans.ts';

/**
 * A core includes the adds of all elements that its reads returned, up to this many. Beyond that it has only the adds
 * involved in the contradiction, so the missing adds also make it non-linearizable.
 */
const addsMax = 32;

/**
 * Decides an initially empty set with add and full reads. A value may be added repeatedly. Returns undefined if a call
 * is refused or unsupported, an add reports whether it changed the set, or a read returns anything but a set or a
 * duplicate-free array.
 *
 * The read results must form a chain under inclusion. This assigns a level to each read, and gives each value the level
 * of the first read that contains it. A linearization consists of the reads of level 0 (the empty set), a first add of
 * each value of level 1, the reads of level 1, and so on. The earliest-invoked add of a value can always be its first
 * add, because it fits just before any other choice. Later crashed adds are omitted, and other adds can go anywhere
 * from their value's level on. Such an order exists if and only if neither of these happens:
 *
 * - A read returns before the invocation of a lower-level read, or of the first add of a value that it contains.
 * - An add returns before the invocation of a read below its value's level (any read, if the value is never read), or
 *   of the first add of a lower-level value. Placing an add after the calls that it can follow is always safe, because
 *   the calls that it precedes come at least as late.
 *
 * The core is the earliest contradiction. Time is linear in the calls and the values read, with an extra logarithmic
 * factor if the calls are not linearizable.
 */
export function decideGrowOnlySet(calls: Calls): Decision | undefined {
  const set = parse(calls);
  if (set === undefined) return undefined;
  return earliestContradiction(set.returned, (limit) => contradictionBefore(set, limit));
}

interface SetCalls extends Spans {
  /** The number of each add's value, or -1 for a read. */
  readonly numberOf: Int32Array;
  /** The number of distinct values added. Values numbered from here on appear only in reads. */
  readonly added: number;
  readonly values: number;
  /** The earliest-invoked add of each value. */
  readonly firstAdd: Int32Array;
  /** The returned reads, smallest result first. */
  readonly reads: Int32Array;
  /** The offset of each read's values in `read`, followed by the total length. */
  readonly readOffsets: Int32Array;
  readonly read: Int32Array;
}

function parse(calls: Calls): SetCalls | undefined {
  const { length, fate, f, input, output } = calls;
  const numbers = new ValueNumbers();
  const numberOf = new Int32Array(length).fill(-1);
  const sizes = new Int32Array(length);
  const returnedReads: number[] = [];
  let total = 0;
  for (let call = 0; call < length; call++) {
    if (fate[call] === REFUSED) return undefined;
    if (f[call] === 'add') {
      if (reportsChange(output[call]!)) return undefined;
      numberOf[call] = numbers.of(input[call]!);
    } else if (f[call] !== 'read') {
      return undefined;
    } else if (fate[call] !== CRASHED) {
      const values = valuesOf(output[call]!);
      if (values === undefined) return undefined;
      returnedReads.push(call);
      sizes[call] = values.length;
      total += values.length;
    }
  }
  const added = numbers.count;
  const firstAdd = new Int32Array(added).fill(-1);
  for (let call = length - 1; call >= 0; call--) if (numberOf[call]! >= 0) firstAdd[numberOf[call]!] = call;

  const reads = Int32Array.from(returnedReads).sort((a, b) => sizes[a]! - sizes[b]!);
  const readOffsets = new Int32Array(reads.length + 1);
  const read = new Int32Array(total);
  let offset = 0;
  reads.forEach((call, index) => {
    readOffsets[index] = offset;
    for (const value of valuesOf(output[call]!)!) read[offset++] = numbers.of(value);
  });
  readOffsets[reads.length] = offset;
  const set = {
    numberOf,
    added,
    values: numbers.count,
    firstAdd,
    reads,
    readOffsets,
    read,
    ...spansOf(calls),
  };
  return hasRepeats(set) ? undefined : set;
}

/** Whether an add's result reports if it changed the set: a boolean, or the pair `[value, boolean]`. */
const reportsChange = (output: Value): boolean =>
  typeof output === 'boolean' || (isPair(output) && typeof output[1] === 'boolean');

function valuesOf(output: Value): readonly Value[] | undefined {
  if (output instanceof ValueSet) return output.elements;
  return isArray(output) ? output : undefined;
}

function hasRepeats({ values, reads, readOffsets, read }: SetCalls): boolean {
  const readBy = new Int32Array(values).fill(-1);
  for (let index = 0; index < reads.length; index++) {
    for (let offset = readOffsets[index]!; offset < readOffsets[index + 1]!; offset++) {
      if (readBy[read[offset]!] === index) return true;
      readBy[read[offset]!] = index;
    }
  }
  return false;
}

/** The levels of the reads that returned before some position. */
interface Levels {
  /** Each read's level, or -1 if it had not returned. */
  readonly levelOfRead: Int32Array;
  /** The first level that contains each value, or `count` if none does. */
  readonly levelOfValue: Int32Array;
  /** The number of levels, including level 0 even if no read returned the empty set. */
  readonly count: number;
}

function contradictionBefore(set: SetCalls, limit: number): number[] | undefined {
  const levels = levelsBefore(set, limit);
  const calls = 'count' in levels ? returnedTooEarly(set, levels, limit) : levels;
  return calls === undefined ? undefined : [...calls, ...addsOfReads(set, calls)];
}

/** Returns the first adds of the values that these calls read, or nothing if there are more than `addsMax`. */
function addsOfReads(set: SetCalls, calls: readonly number[]): number[] {
  const adds = new Set<number>();
  for (const call of calls) {
    const index = set.reads.indexOf(call);
    if (index < 0) continue;
    for (const value of readValues(set, index)) if (value < set.added) adds.add(set.firstAdd[value]!);
  }
  return adds.size <= addsMax ? [...adds] : [];
}

/** Assigns levels, or returns calls that prove this impossible. */
function levelsBefore(set: SetCalls, limit: number): Levels | number[] {
  const { returned, added, values, reads, firstAdd } = set;
  const levelOfRead = new Int32Array(reads.length).fill(-1);
  const levelOfValue = new Int32Array(values);
  let level = 0;
  let last = -1;
  let size = 0;
  for (let index = 0; index < reads.length; index++) {
    const read = reads[index]!;
    if (returned[read]! >= limit) continue;
    const result = readValues(set, index);
    let knownCount = 0;
    for (const value of result) {
      if (value >= added) return [read];
      if (levelOfValue[value]! > 0) knownCount++;
    }
    if (knownCount < size) {
      const missing = missingFrom(result, readValues(set, last))!;
      const extra = missingFrom(readValues(set, last), result)!;
      return [reads[last]!, read, firstAdd[missing]!, firstAdd[extra]!];
    }
    if (result.length > size) level++;
    for (const value of result) if (levelOfValue[value] === 0) levelOfValue[value] = level;
    levelOfRead[index] = level;
    last = index;
    size = result.length;
  }
  const count = level + 1;
  for (let value = 0; value < values; value++) if (levelOfValue[value] === 0) levelOfValue[value] = count;
  return { levelOfRead, levelOfValue, count };
}

/** Finds a call that returned before the invocation of one that must precede it. Returns the calls involved. */
function returnedTooEarly(set: SetCalls, levels: Levels, limit: number): number[] | undefined {
  const { invoked, returned, numberOf, added, firstAdd, reads } = set;
  const { levelOfRead, levelOfValue, count } = levels;
  const readInvoked = new Int32Array(count).fill(-1);
  const addInvoked = new Int32Array(count + 1).fill(-1);
  for (let index = 0; index < reads.length; index++) {
    const level = levelOfRead[index]!;
    if (level >= 0) readInvoked[level] = Math.max(readInvoked[level]!, invoked[reads[index]!]!);
  }
  for (let value = 0; value < added; value++) {
    const level = levelOfValue[value]!;
    addInvoked[level] = Math.max(addInvoked[level]!, invoked[firstAdd[value]!]!);
  }
  // For each level, the latest invocation among the calls that must precede its adds, and its reads.
  const beforeAdds = new Int32Array(count + 1);
  const beforeReads = new Int32Array(count);
  let latest = -1;
  for (let level = 0; level < count; level++) {
    beforeAdds[level] = latest;
    latest = Math.max(latest, addInvoked[level]!);
    beforeReads[level] = latest;
    latest = Math.max(latest, readInvoked[level]!);
  }
  beforeAdds[count] = latest;

  const readAfter = (call: number, level: number): number =>
    levelOfRead.findIndex(
      (readLevel, index) => readLevel >= 0 && readLevel < level && invoked[reads[index]!]! > returned[call]!,
    );
  const addedAfter = (call: number, level: number): number =>
    firstAdd.findIndex((add, value) => levelOfValue[value]! < level && invoked[add]! > returned[call]!);

  for (let index = 0; index < reads.length; index++) {
    const level = levelOfRead[index]!;
    const read = reads[index]!;
    if (level < 0 || returned[read]! >= beforeReads[level]!) continue;
    const later = readAfter(read, level);
    if (later < 0) return [read, firstAdd[addedAfter(read, level + 1)]!];
    return [read, reads[later]!, firstAdd[missingFrom(readValues(set, later), readValues(set, index))!]!];
  }
  for (let add = 0; add < numberOf.length; add++) {
    if (numberOf[add]! < 0 || returned[add]! >= limit) continue;
    const level = levelOfValue[numberOf[add]!]!;
    if (returned[add]! >= beforeAdds[level]!) continue;
    const later = readAfter(add, level);
    if (later >= 0) return [add, reads[later]!];
    const value = addedAfter(add, level);
    return [add, reads[levelOfRead.indexOf(levelOfValue[value]!)]!, firstAdd[value]!];
  }
  return undefined;
}

const readValues = ({ read, readOffsets }: SetCalls, index: number): Int32Array =>
  read.subarray(readOffsets[index]!, readOffsets[index + 1]!);

function missingFrom(values: Int32Array, candidates: Int32Array): number | undefined {
  const present = new Set(values);
  return candidates.find((value) => !present.has(value));
}
