/**
 * Finds the non-cycle anomalies in a list-append history (Alvaro and Kingsbury 2020, sections 4.3 and 5). Only reads by
 * committed transactions count.
 */
import { formatValue, type Json, toJson, type Value, valueKey, valuesEqual } from '../../../history/value.ts';
import { int32Column, uint8Column } from '../../columns.ts';
import { anomalySearch, type ExamplesByAnomaly } from '../anomaly-search.ts';
import type { Evidence } from '../evidence.ts';
import { ABORTED, APPEND, COMMITTED, INDETERMINATE, listRead, READ, type Transactions } from '../transactions.ts';
import { type AppendIndex, NO_WRITER } from './append-index.ts';
import { UNPLACED, type VersionOrders } from './version-orders.ts';

/** The maximum number of elements shown from each of two incompatible reads, around the first difference. */
const elementsMax = 100;

/** Finds the non-cycle anomalies. Linear in the total length of all reads, with extra string work if reads diverge. */
export function appendAnomalies(
  transactions: Transactions,
  appends: AppendIndex,
  orders: VersionOrders,
): ExamplesByAnomaly {
  const { examples, report, fateOf, isSameTransaction, evidence, keyName, format } = anomalySearch(transactions);
  const { microOps, values, keys } = transactions;
  const { length, kind, key, transaction, size } = transactions.microOps;
  /** Each micro-op's predecessor on the same key in the same transaction, or -1. */
  const previous = int32Column(length).fill(-1);
  /** For each append, whether its transaction appended to the key again. */
  const isIntermediate = uint8Column(length);
  const last = int32Column(transactions.keys.length).fill(-1);
  const lastAppend = int32Column(transactions.keys.length).fill(-1);
  for (let m = 0; m < length; m++) {
    const before = last[key[m]!]!;
    if (before >= 0 && transaction[before] === transaction[m]) previous[m] = before;
    last[key[m]!] = m;
    if (kind[m] !== APPEND) continue;
    const append = lastAppend[key[m]!]!;
    if (append >= 0 && transaction[append] === transaction[m]) isIntermediate[append] = 1;
    lastAppend[key[m]!] = m;
  }
  checkReads();
  checkWithinTransactions();
  checkAppendOrders();
  checkDirtyUpdates();
  checkLostUpdates();
  return examples;

  /** Finds G1a, G1b, garbage-read, duplicate-elements, and incompatible-order. */
  function checkReads(): void {
    const reportedKeys = new Set<number>();
    for (let m = 0; m < microOps.length; m++) {
      const size = microOps.size[m]!;
      if (microOps.kind[m] !== READ || size <= 0) continue;
      const k = microOps.key[m]!;
      const last = appends.find(k, microOps.value[m]!);
      if (
        last !== NO_WRITER &&
        isIntermediate[last] === 1 &&
        !isSameTransaction(last, m) &&
        !appends.ambiguous.has(k)
      ) {
        report('G1b', () => intermediateRead(m, last));
      }
      if (orders.deviates?.[m] === 1) {
        checkDivergentRead(m);
        if (!reportedKeys.has(k)) {
          reportedKeys.add(k);
          report('incompatible-order', () => incompatible(k, m));
        }
        continue;
      }
      if (size >= orders.flaws.aborted[k]!) report('G1a', () => abortedRead(m));
      if (size >= orders.flaws.garbage[k]!) report('garbage-read', () => garbageRead(m));
      if (size >= orders.flaws.duplicate[k]! && !appends.ambiguous.has(k)) {
        report('duplicate-elements', () => duplicate(m));
      }
    }
  }

  /** Checks a read that is not a prefix of its key's longest read. */
  function checkDivergentRead(m: number): void {
    const writers = writersOf(m);
    if (writers.some((writer) => isAborted(writer))) report('G1a', () => abortedRead(m));
    if (writers.includes(NO_WRITER)) report('garbage-read', () => garbageRead(m));
    const isAmbiguous = appends.ambiguous.has(transactions.microOps.key[m]!);
    if (!isAmbiguous && repeatedIn(listRead(transactions, m)) !== undefined) {
      report('duplicate-elements', () => duplicate(m));
    }
  }

  /** Returns the append for each element of a read, or NO_WRITER for a garbage element. */
  function writersOf(read: number): number[] {
    const k = transactions.microOps.key[read]!;
    return listRead(transactions, read).map((element) => appends.find(k, transactions.numberOf(element)));
  }

  function isAborted(writer: number): boolean {
    return writer !== NO_WRITER && fateOf(writer) === ABORTED;
  }

  /** Finds internal, missed-own-write, and future-read. */
  function checkWithinTransactions(): void {
    let lastReported = -1;
    for (let m = 0; m < microOps.length; m++) {
      if (previous[m]! < 0) continue;
      const t = microOps.transaction[m]!;
      if (microOps.kind[m] === APPEND) {
        const earlyRead = appends.ambiguous.has(microOps.key[m]!) ? -1 : readBefore(m);
        if (earlyRead >= 0) report('future-read', () => futureRead(earlyRead, m));
      } else if (microOps.size[m]! >= 0 && !isInOrder(m)) {
        const [list, expected] = [listRead(transactions, m), expectedOf(m, true)];
        if (agrees(list, expected)) continue;
        const ownAppends = expectedOf(m, false);
        if (!agrees(list, ownAppends)) report('missed-own-write', () => internal(m, ownAppends));
        if (lastReported === t) continue;
        lastReported = t;
        report('internal', () => internal(m, expected));
      }
    }
  }

  /**
   * Checks internal consistency by position alone: the read must end with the transaction's appends since its previous
   * read of the key, and that read must end where those appends begin.
   */
  function isInOrder(read: number): boolean {
    const k = key[read]!;
    if (orders.repeats[k] === 1 || orders.deviates?.[read] === 1) return false;
    let position = orders.start[k]! + size[read]!;
    for (let m = previous[read]!; m >= 0; m = previous[m]!) {
      if (kind[m] === APPEND) {
        if (orders.position[m] === UNPLACED || orders.position[m] !== --position) return false;
      } else if (size[m]! >= 0) {
        return orders.deviates?.[m] !== 1 && orders.start[k]! + size[m]! === position;
      }
    }
    return true;
  }

  /** Returns the transaction's first earlier read that already contains this append's element, or -1. */
  function readBefore(append: number): number {
    const element = values[microOps.value[append]!]!;
    const k = microOps.key[append]!;
    const hasNoRepeats = orders.repeats[k] === 0;
    const elementsMin =
      orders.position[append] === UNPLACED ? Number.POSITIVE_INFINITY : orders.position[append]! - orders.start[k]!;
    let earlyRead = -1;
    for (let m = previous[append]!; m >= 0; m = previous[m]!) {
      if (microOps.kind[m] !== READ) continue;
      const containsElement =
        hasNoRepeats && orders.deviates?.[m] !== 1
          ? microOps.size[m]! > elementsMin
          : listRead(transactions, m).some((one) => valuesEqual(one, element));
      if (containsElement) earlyRead = m;
    }
    return earlyRead;
  }

  /** Returns the list, or the suffix, that a read must return given its transaction's earlier appends, and perhaps reads. */
  function expectedOf(read: number, repeatsReads: boolean): Expected {
    const appended: Value[] = [];
    for (let m = previous[read]!; m >= 0; m = previous[m]!) {
      if (microOps.kind[m] === APPEND) appended.push(values[microOps.value[m]!]!);
      else if (repeatsReads && microOps.size[m]! >= 0) {
        return { list: [...listRead(transactions, m), ...appended.reverse()], isWhole: true };
      }
    }
    return { list: appended.reverse(), isWhole: false };
  }

  /**
   * Finds incompatible-order and G1b in which the longest read reverses a transaction's appends or omits an earlier
   * one.
   */
  function checkAppendOrders(): void {
    for (let m = 0; m < length; m++) {
      if (kind[m] !== APPEND || orders.position[m] === UNPLACED || fateOf(m) === ABORTED) continue;
      let before = previous[m]!;
      while (before >= 0 && kind[before] !== APPEND) before = previous[before]!;
      if (before < 0 || appends.ambiguous.has(key[m]!)) continue;
      const [first, second] = [before, m];
      if (orders.position[first] === UNPLACED) report('G1b', () => partialRead(first, second));
      else if (orders.position[first]! > orders.position[second]!) {
        report('incompatible-order', () => reversed(first, second));
      }
    }
  }

  /** Finds dirty-update: a committed append on top of an aborted one. */
  function checkDirtyUpdates(): void {
    for (let k = 0; k < transactions.keys.length; k++) {
      if (orders.flaws.aborted[k] === Number.POSITIVE_INFINITY || appends.ambiguous.has(k)) continue;
      let aborted = NO_WRITER;
      for (let position = orders.start[k]!; position < orders.start[k + 1]!; position++) {
        const writer = orders.writer[position]!;
        const outcome = writer === NO_WRITER ? INDETERMINATE : fateOf(writer);
        if (outcome === ABORTED && aborted === NO_WRITER) aborted = writer;
        if (outcome !== COMMITTED) continue;
        const abortedWriter = aborted;
        if (abortedWriter !== NO_WRITER) report('dirty-update', () => dirtyUpdate(abortedWriter, writer));
        aborted = NO_WRITER;
      }
    }
  }

  /** Finds lost-update: two committed transactions read the same version of a key and then append to it. */
  function checkLostUpdates(): void {
    const firstAt = int32Column(orders.start[keys.length]! + keys.length).fill(-1);
    const firstDeviating = new Map<string, number>();
    const reported = new Set<number>();
    for (let m = 0; m < microOps.length; m++) {
      const before = previous[m]!;
      if (microOps.kind[m] !== APPEND || before < 0 || fateOf(m) !== COMMITTED) continue;
      const read = firstReadBefore(m);
      if (read < 0) continue;
      const k = microOps.key[m]!;
      let first: number;
      if (orders.deviates?.[read] === 1 || orders.repeats[k] === 1) {
        const version = `${k} ${valueKey(listRead(transactions, read))}`;
        first = firstDeviating.get(version) ?? -1;
        if (first < 0) firstDeviating.set(version, m);
      } else {
        const version = orders.start[k]! + k + microOps.size[read]!;
        first = firstAt[version]!;
        if (first < 0) firstAt[version] = m;
      }
      if (first < 0 || reported.has(first)) continue;
      reported.add(first);
      report('lost-update', () => lostUpdate(first, m, read));
    }
  }

  /**
   * If `append` is its transaction's first append to the key, returns the first read before it. Otherwise returns -1.
   * Later reads do not matter, because this rw edge and a ww edge on the same key form Adya's G-cursor.
   */
  function firstReadBefore(append: number): number {
    let first = -1;
    for (let m = previous[append]!; m >= 0; m = previous[m]!) {
      if (kind[m] === APPEND) return -1;
      if (size[m]! >= 0) first = m;
    }
    return first;
  }

  function formatList(read: number): string {
    return formatValue(listRead(transactions, read), 120);
  }

  function abortedRead(read: number): Evidence {
    const writer = writersOf(read).find((one) => isAborted(one))!;
    return evidence(
      [writer, read],
      [
        'T1 failed, so its appends must not be visible.',
        `T2 read ${formatList(read)} from ${keyName(read)}, which contains T1's ${format(writer)}.`,
      ],
    );
  }

  function intermediateRead(read: number, writer: number): Evidence {
    return evidence(
      [writer, read],
      [
        `T1 appended ${format(writer)} to ${keyName(read)}, and then appended to it again.`,
        `T2 read ${formatList(read)}, which ends with ${format(writer)}: an intermediate state of T1.`,
      ],
    );
  }

  function partialRead(missing: number, observed: number): Evidence {
    const longest = orders.longest[transactions.microOps.key[observed]!]!;
    return evidence(
      [observed, longest],
      [
        `T1 appended ${format(missing)} to ${keyName(observed)}, and then ${format(observed)}.`,
        `T2 read ${formatList(longest)}, which contains ${format(observed)} but not ${format(missing)}, so it saw only part of T1.`,
      ],
    );
  }

  function garbageRead(read: number): Evidence {
    const element = listRead(transactions, read)[writersOf(read).indexOf(NO_WRITER)]!;
    return evidence(
      [read],
      [
        `T1 read ${formatList(read)} from ${keyName(read)}, but no transaction appended ${formatValue(element, 40)} to it.`,
      ],
    );
  }

  function duplicate(read: number): Evidence {
    const element = repeatedIn(listRead(transactions, read))!;
    const writer = appends.find(transactions.microOps.key[read]!, transactions.numberOf(element));
    if (writer === NO_WRITER) {
      const sentence = `T1 read ${formatList(read)} from ${keyName(read)}, which contains ${formatValue(element, 40)} more than once.`;
      return evidence([read], [sentence]);
    }
    return evidence(
      [writer, read],
      [
        `T1 appended ${format(writer)} to ${keyName(read)} once.`,
        `T2 read ${formatList(read)}, which contains ${format(writer)} more than once.`,
      ],
    );
  }

  function incompatible(key: number, read: number): Evidence {
    const longest = orders.longest[key]!;
    const lists = [longest, read].map((m) => listRead(transactions, m));
    const firstDifference = lists[1]!.findIndex((element, i) => !valuesEqual(element, lists[0]![i] ?? null));
    const from = lists.some(({ length }) => length > elementsMax) ? Math.max(0, firstDifference - elementsMax / 2) : 0;
    const reads = [longest, read].map((m, i) => ({
      op: transactions.invocation[transactions.microOps.transaction[m]!]!,
      value: toJson(lists[i]!.slice(from, from + elementsMax)) as Json,
      ...(lists[i]!.length > elementsMax && { from }),
    }));
    const example = evidence(
      [longest, read],
      [
        `T1 read ${formatList(longest)} from ${keyName(read)}, and T2 read ${formatList(read)}.`,
        'Neither is a prefix of the other, so no order of the appends explains both.',
      ],
    );
    return { ...example, reads };
  }

  function reversed(first: number, second: number): Evidence {
    const longest = orders.longest[transactions.microOps.key[first]!]!;
    return evidence(
      [first, longest],
      [
        `T1 appended ${format(first)} to ${keyName(first)} before it appended ${format(second)}.`,
        `T2 read ${formatList(longest)}, which has them in the opposite order.`,
      ],
    );
  }

  function futureRead(read: number, append: number): Evidence {
    return evidence(
      [read],
      [
        `T1 read ${formatList(read)} from ${keyName(read)}, which contains ${format(append)}, but T1 appended that element only later.`,
      ],
    );
  }

  function internal(read: number, { list, isWhole }: Expected): Evidence {
    const expected = isWhole
      ? `read ${formatValue(list, 120)}`
      : `read a list that ends with ${formatValue(list, 120)}`;
    return evidence(
      [read],
      [
        `T1 read ${formatList(read)} from ${keyName(read)}, but given its earlier reads and appends it should have ${expected}.`,
      ],
    );
  }

  function dirtyUpdate(aborted: number, committed: number): Evidence {
    return evidence(
      [aborted, committed],
      [
        'T1 failed, so its appends must not be visible.',
        `T2 committed, and appended ${format(committed)} to ${keyName(committed)} after T1's ${format(aborted)}.`,
      ],
      [orders.longest[transactions.microOps.key[aborted]!]!],
    );
  }

  function lostUpdate(first: number, second: number, read: number): Evidence {
    return evidence(
      [first, second],
      [
        `T1 and T2 both read ${formatList(read)} from ${keyName(read)} before they appended to it.`,
        `T1 then appended ${format(first)}, and T2 appended ${format(second)}.`,
      ],
    );
  }
}

interface Expected {
  readonly list: readonly Value[];
  /** Whether `list` is the whole list rather than a suffix. */
  readonly isWhole: boolean;
}

function agrees(list: readonly Value[], { list: expected, isWhole }: Expected): boolean {
  const offset = list.length - expected.length;
  if (offset < 0 || (isWhole && offset > 0)) return false;
  return expected.every((element, i) => valuesEqual(element, list[offset + i]!));
}

/** Returns the first element that repeats an earlier one. */
function repeatedIn(list: readonly Value[]): Value | undefined {
  const observed = new Set<string>();
  return list.find((element) => {
    const name = valueKey(element);
    if (observed.has(name)) return true;
    observed.add(name);
    return false;
  });
}
