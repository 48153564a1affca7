/**
 * Finds the non-cycle anomalies in a list-append history (Alvaro and Kingsbury 2020, sections 4.3 and 5). Only reads by
 * committed transactions count.
 */
import { formatValue, type Json, toJson, type Value, valueKey, valuesEqual } from '../../../history/value.ts';
import { int32Column, uint8Column } from '../../columns.ts';
import { AnomalySearch, type ExamplesByAnomaly } from '../anomaly-search.ts';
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
  const search = new Search(transactions, appends, orders);
  search.checkReads();
  search.checkWithinTransactions();
  search.checkAppendOrders();
  search.checkDirtyUpdates();
  search.checkLostUpdates();
  return search.examples;
}

class Search extends AnomalySearch {
  private readonly appends: AppendIndex;
  private readonly orders: VersionOrders;
  /** Each micro-op's predecessor on the same key in the same transaction, or -1. */
  private readonly previous: Int32Array;
  /** For each append, whether its transaction appended to the key again. */
  private readonly isIntermediate: Uint8Array;

  constructor(transactions: Transactions, appends: AppendIndex, orders: VersionOrders) {
    super(transactions);
    this.appends = appends;
    this.orders = orders;
    const { length, kind, key, transaction } = transactions.microOps;
    this.previous = int32Column(length).fill(-1);
    this.isIntermediate = uint8Column(length);
    const last = int32Column(transactions.keys.length).fill(-1);
    const lastAppend = int32Column(transactions.keys.length).fill(-1);
    for (let m = 0; m < length; m++) {
      const before = last[key[m]!]!;
      if (before >= 0 && transaction[before] === transaction[m]) this.previous[m] = before;
      last[key[m]!] = m;
      if (kind[m] !== APPEND) continue;
      const append = lastAppend[key[m]!]!;
      if (append >= 0 && transaction[append] === transaction[m]) this.isIntermediate[append] = 1;
      lastAppend[key[m]!] = m;
    }
  }

  /** Finds G1a, G1b, garbage-read, duplicate-elements, and incompatible-order. */
  checkReads(): void {
    const { transactions, appends, orders } = this;
    const { microOps } = transactions;
    const reportedKeys = new Set<number>();
    for (let m = 0; m < microOps.length; m++) {
      const size = microOps.size[m]!;
      if (microOps.kind[m] !== READ || size <= 0) continue;
      const k = microOps.key[m]!;
      const last = appends.find(k, microOps.value[m]!);
      if (
        last !== NO_WRITER &&
        this.isIntermediate[last] === 1 &&
        !this.isSameTransaction(last, m) &&
        !appends.ambiguous.has(k)
      ) {
        this.report('G1b', () => this.intermediateRead(m, last));
      }
      if (orders.deviates?.[m] === 1) {
        this.checkDivergentRead(m);
        if (!reportedKeys.has(k)) {
          reportedKeys.add(k);
          this.report('incompatible-order', () => this.incompatible(k, m));
        }
        continue;
      }
      if (size >= orders.flaws.aborted[k]!) this.report('G1a', () => this.abortedRead(m));
      if (size >= orders.flaws.garbage[k]!) this.report('garbage-read', () => this.garbageRead(m));
      if (size >= orders.flaws.duplicate[k]! && !appends.ambiguous.has(k)) {
        this.report('duplicate-elements', () => this.duplicate(m));
      }
    }
  }

  /** Checks a read that is not a prefix of its key's longest read. */
  private checkDivergentRead(m: number): void {
    const writers = this.writersOf(m);
    if (writers.some((writer) => this.isAborted(writer))) this.report('G1a', () => this.abortedRead(m));
    if (writers.includes(NO_WRITER)) this.report('garbage-read', () => this.garbageRead(m));
    const isAmbiguous = this.appends.ambiguous.has(this.transactions.microOps.key[m]!);
    if (!isAmbiguous && repeatedIn(listRead(this.transactions, m)) !== undefined) {
      this.report('duplicate-elements', () => this.duplicate(m));
    }
  }

  /** Returns the append for each element of a read, or NO_WRITER for a garbage element. */
  private writersOf(read: number): number[] {
    const { transactions, appends } = this;
    const k = transactions.microOps.key[read]!;
    return listRead(transactions, read).map((element) => appends.find(k, transactions.numberOf(element)));
  }

  private isAborted(writer: number): boolean {
    return writer !== NO_WRITER && this.fateOf(writer) === ABORTED;
  }

  /** Finds internal, missed-own-write, and future-read. */
  checkWithinTransactions(): void {
    const { transactions, previous } = this;
    const { microOps } = transactions;
    let lastReported = -1;
    for (let m = 0; m < microOps.length; m++) {
      if (previous[m]! < 0) continue;
      const t = microOps.transaction[m]!;
      if (microOps.kind[m] === APPEND) {
        const earlyRead = this.appends.ambiguous.has(microOps.key[m]!) ? -1 : this.readBefore(m);
        if (earlyRead >= 0) this.report('future-read', () => this.futureRead(earlyRead, m));
      } else if (microOps.size[m]! >= 0 && !this.isInOrder(m)) {
        const [list, expected] = [listRead(transactions, m), this.expected(m, true)];
        if (agrees(list, expected)) continue;
        const ownAppends = this.expected(m, false);
        if (!agrees(list, ownAppends)) this.report('missed-own-write', () => this.internal(m, ownAppends));
        if (lastReported === t) continue;
        lastReported = t;
        this.report('internal', () => this.internal(m, expected));
      }
    }
  }

  /**
   * Checks internal consistency by position alone: the read must end with the transaction's appends since its previous
   * read of the key, and that read must end where those appends begin.
   */
  private isInOrder(read: number): boolean {
    const { orders, previous } = this;
    const { kind, key, size } = this.transactions.microOps;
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
  private readBefore(append: number): number {
    const { transactions, orders, previous } = this;
    const { microOps, values } = transactions;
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
  private expected(read: number, repeatsReads: boolean): Expected {
    const { transactions, previous } = this;
    const { microOps, values } = transactions;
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
  checkAppendOrders(): void {
    const { transactions, appends, orders, previous } = this;
    const { kind, key, length } = transactions.microOps;
    for (let m = 0; m < length; m++) {
      if (kind[m] !== APPEND || orders.position[m] === UNPLACED || this.fateOf(m) === ABORTED) continue;
      let before = previous[m]!;
      while (before >= 0 && kind[before] !== APPEND) before = previous[before]!;
      if (before < 0 || appends.ambiguous.has(key[m]!)) continue;
      const [first, second] = [before, m];
      if (orders.position[first] === UNPLACED) this.report('G1b', () => this.partialRead(first, second));
      else if (orders.position[first]! > orders.position[second]!) {
        this.report('incompatible-order', () => this.reversed(first, second));
      }
    }
  }

  /** Finds dirty-update: a committed append on top of an aborted one. */
  checkDirtyUpdates(): void {
    const { transactions, appends, orders } = this;
    for (let k = 0; k < transactions.keys.length; k++) {
      if (orders.flaws.aborted[k] === Number.POSITIVE_INFINITY || appends.ambiguous.has(k)) continue;
      let aborted = NO_WRITER;
      for (let position = orders.start[k]!; position < orders.start[k + 1]!; position++) {
        const writer = orders.writer[position]!;
        const outcome = writer === NO_WRITER ? INDETERMINATE : this.fateOf(writer);
        if (outcome === ABORTED && aborted === NO_WRITER) aborted = writer;
        if (outcome !== COMMITTED) continue;
        const abortedWriter = aborted;
        if (abortedWriter !== NO_WRITER) this.report('dirty-update', () => this.dirtyUpdate(abortedWriter, writer));
        aborted = NO_WRITER;
      }
    }
  }

  /** Finds lost-update: two committed transactions read the same version of a key and then append to it. */
  checkLostUpdates(): void {
    const { transactions, orders, previous } = this;
    const { microOps, keys } = transactions;
    const firstAt = int32Column(orders.start[keys.length]! + keys.length).fill(-1);
    const firstDeviating = new Map<string, number>();
    const reported = new Set<number>();
    for (let m = 0; m < microOps.length; m++) {
      const before = previous[m]!;
      if (microOps.kind[m] !== APPEND || before < 0 || this.fateOf(m) !== COMMITTED) continue;
      const read = this.firstReadBefore(m);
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
      this.report('lost-update', () => this.lostUpdate(first, m, read));
    }
  }

  /**
   * If `append` is its transaction's first append to the key, returns the first read before it. Otherwise returns -1.
   * Later reads do not matter, because this rw edge and a ww edge on the same key form Adya's G-cursor.
   */
  private firstReadBefore(append: number): number {
    const { previous } = this;
    const { kind, size } = this.transactions.microOps;
    let first = -1;
    for (let m = previous[append]!; m >= 0; m = previous[m]!) {
      if (kind[m] === APPEND) return -1;
      if (size[m]! >= 0) first = m;
    }
    return first;
  }

  private formatList(read: number): string {
    return formatValue(listRead(this.transactions, read), 120);
  }

  private abortedRead(read: number): Evidence {
    const writer = this.writersOf(read).find((one) => this.isAborted(one))!;
    return this.evidence(
      [writer, read],
      [
        'T1 failed, so its appends must not be visible.',
        `T2 read ${this.formatList(read)} from ${this.keyName(read)}, which contains T1's ${this.value(writer)}.`,
      ],
    );
  }

  private intermediateRead(read: number, writer: number): Evidence {
    return this.evidence(
      [writer, read],
      [
        `T1 appended ${this.value(writer)} to ${this.keyName(read)}, and then appended to it again.`,
        `T2 read ${this.formatList(read)}, which ends with ${this.value(writer)}: an intermediate state of T1.`,
      ],
    );
  }

  private partialRead(missing: number, observed: number): Evidence {
    const longest = this.orders.longest[this.transactions.microOps.key[observed]!]!;
    return this.evidence(
      [observed, longest],
      [
        `T1 appended ${this.value(missing)} to ${this.keyName(observed)}, and then ${this.value(observed)}.`,
        `T2 read ${this.formatList(longest)}, which contains ${this.value(observed)} but not ${this.value(missing)}, so it saw only part of T1.`,
      ],
    );
  }

  private garbageRead(read: number): Evidence {
    const element = listRead(this.transactions, read)[this.writersOf(read).indexOf(NO_WRITER)]!;
    return this.evidence(
      [read],
      [
        `T1 read ${this.formatList(read)} from ${this.keyName(read)}, but no transaction appended ${formatValue(element, 40)} to it.`,
      ],
    );
  }

  private duplicate(read: number): Evidence {
    const element = repeatedIn(listRead(this.transactions, read))!;
    const writer = this.appends.find(this.transactions.microOps.key[read]!, this.transactions.numberOf(element));
    if (writer === NO_WRITER) {
      const sentence = `T1 read ${this.formatList(read)} from ${this.keyName(read)}, which contains ${formatValue(element, 40)} more than once.`;
      return this.evidence([read], [sentence]);
    }
    return this.evidence(
      [writer, read],
      [
        `T1 appended ${this.value(writer)} to ${this.keyName(read)} once.`,
        `T2 read ${this.formatList(read)}, which contains ${this.value(writer)} more than once.`,
      ],
    );
  }

  private incompatible(key: number, read: number): Evidence {
    const { transactions, orders } = this;
    const longest = orders.longest[key]!;
    const lists = [longest, read].map((m) => listRead(transactions, m));
    const firstDifference = lists[1]!.findIndex((element, i) => !valuesEqual(element, lists[0]![i] ?? null));
    const from = lists.some(({ length }) => length > elementsMax) ? Math.max(0, firstDifference - elementsMax / 2) : 0;
    const reads = [longest, read].map((m, i) => ({
      op: transactions.invocation[transactions.microOps.transaction[m]!]!,
      value: toJson(lists[i]!.slice(from, from + elementsMax)) as Json,
      ...(lists[i]!.length > elementsMax && { from }),
    }));
    const evidence = this.evidence(
      [longest, read],
      [
        `T1 read ${this.formatList(longest)} from ${this.keyName(read)}, and T2 read ${this.formatList(read)}.`,
        'Neither is a prefix of the other, so no order of the appends explains both.',
      ],
    );
    return { ...evidence, reads };
  }

  private reversed(first: number, second: number): Evidence {
    const { orders, transactions } = this;
    const longest = orders.longest[transactions.microOps.key[first]!]!;
    return this.evidence(
      [first, longest],
      [
        `T1 appended ${this.value(first)} to ${this.keyName(first)} before it appended ${this.value(second)}.`,
        `T2 read ${this.formatList(longest)}, which has them in the opposite order.`,
      ],
    );
  }

  private futureRead(read: number, append: number): Evidence {
    return this.evidence(
      [read],
      [
        `T1 read ${this.formatList(read)} from ${this.keyName(read)}, which contains ${this.value(append)}, but T1 appended that element only later.`,
      ],
    );
  }

  private internal(read: number, { list, isWhole }: Expected): Evidence {
    const expected = isWhole
      ? `read ${formatValue(list, 120)}`
      : `read a list that ends with ${formatValue(list, 120)}`;
    return this.evidence(
      [read],
      [
        `T1 read ${this.formatList(read)} from ${this.keyName(read)}, but given its earlier reads and appends it should have ${expected}.`,
      ],
    );
  }

  private dirtyUpdate(aborted: number, committed: number): Evidence {
    return this.evidence(
      [aborted, committed],
      [
        'T1 failed, so its appends must not be visible.',
        `T2 committed, and appended ${this.value(committed)} to ${this.keyName(committed)} after T1's ${this.value(aborted)}.`,
      ],
      [this.orders.longest[this.transactions.microOps.key[aborted]!]!],
    );
  }

  private lostUpdate(first: number, second: number, read: number): Evidence {
    return this.evidence(
      [first, second],
      [
        `T1 and T2 both read ${this.formatList(read)} from ${this.keyName(read)} before they appended to it.`,
        `T1 then appended ${this.value(first)}, and T2 appended ${this.value(second)}.`,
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
