/**
 * Finds the non-cycle anomalies in an rw-register history (Alvaro and Kingsbury 2020, section 5). Only reads by
 * committed transactions count.
 */
import { formatValue } from '../../../history/value.ts';
import { int32Column, uint8Column } from '../../columns.ts';
import { AnomalySearch, type ExamplesByAnomaly } from '../anomaly-search.ts';
import type { Evidence } from '../evidence.ts';
import { ABORTED, COMMITTED, NIL, READ, type Transactions, UNKNOWN, WRITE } from '../transactions.ts';
import { NO_VERSION, NO_WRITER, type RegisterVersions } from './register-versions.ts';

/**
 * Finds G1a, G1b, garbage-read, internal, future-read, dirty-update, and lost-update, in linear time. Unless
 * `trustsNil` is set, reading nil and then another value does not count as `internal`.
 */
export function registerAnomalies(
  transactions: Transactions,
  versions: RegisterVersions,
  trustsNil: boolean,
): ExamplesByAnomaly {
  const search = new Search(transactions, versions);
  const { length, start, transaction, kind, value } = transactions.microOps;
  const { versionOf, installer, previous } = versions;
  for (let m = 0; m < length; m++) {
    const isFirst = previous[m]! < 0;
    if (kind[m] === WRITE) {
      if (!isFirst) search.checkUpdate(m);
    } else if (value[m] !== UNKNOWN) {
      // A first read of what another transaction installed has none of these anomalies.
      const writer = installer[versionOf[m]!]!;
      if (isFirst && writer !== NO_WRITER && (writer < m || writer >= start[transaction[m]! + 1]!)) continue;
      search.checkWriter(m);
      search.checkWithinTransaction(m, trustsNil);
    }
  }
  return new Map([...search.examples].sort(([a], [b]) => rankOf(a) - rankOf(b)));
}

/** The evidence lists wrong writers first, then anomalies within a transaction, then those of updates. */
const rankOf = (anomaly: string): number =>
  anomaly.endsWith('-update') ? 2 : ['internal', 'missed-own-write', 'future-read'].includes(anomaly) ? 1 : 0;

class Search extends AnomalySearch {
  private readonly versions: RegisterVersions;
  /** The last transaction with an internal anomaly. */
  private lastReported = -1;
  /** For each version, the first write that built on it, plus 1, and whether a lost update has been reported. */
  private readonly firstUpdate: Int32Array;
  private readonly isReported: Uint8Array;

  constructor(transactions: Transactions, versions: RegisterVersions) {
    super(transactions);
    this.versions = versions;
    this.firstUpdate = int32Column(versions.length);
    this.isReported = uint8Column(versions.length);
  }

  /** Finds G1a, G1b, and garbage-read. */
  checkWriter(m: number): void {
    const { transactions, versions } = this;
    const version = versions.versionOf[m]!;
    if (versions.installer[version] !== NO_WRITER || transactions.microOps.value[m] === NIL) return;
    const writer = versions.otherWriter[version]!;
    if (writer === NO_WRITER) this.report('garbage-read', this.garbageRead, m);
    else if (this.fateOf(writer) === ABORTED) this.report('G1a', this.abortedRead, m, writer);
    else if (!this.isSameTransaction(writer, m) && !versions.ambiguous.has(version))
      this.report('G1b', this.intermediateRead, m, writer);
  }

  /** Finds future-read, missed-own-write, and the first internal anomaly of each transaction. */
  checkWithinTransaction(m: number, trustsNil: boolean): void {
    const { transactions, versions } = this;
    const { microOps } = transactions;
    const t = microOps.transaction[m]!;
    const version = versions.versionOf[m]!;
    const installer = versions.installer[version]!;
    const writer = installer === NO_WRITER ? versions.otherWriter[version]! : installer;
    if (writer > m && this.isSameTransaction(writer, m) && !versions.ambiguous.has(version) && !this.wroteBefore(m)) {
      this.report('future-read', this.futureRead, m);
    }
    let before = versions.previous[m]!;
    while (before >= 0 && microOps.value[before] === UNKNOWN) before = versions.previous[before]!;
    if (before < 0 || microOps.value[before] === microOps.value[m]) return;
    let write = before;
    while (write >= 0 && microOps.kind[write] !== WRITE) write = versions.previous[write]!;
    if (write >= 0 && microOps.value[write] !== microOps.value[m])
      this.report('missed-own-write', this.internal, m, write);
    if (this.lastReported === t || (!trustsNil && microOps.value[before] === NIL)) return;
    this.lastReported = t;
    this.report('internal', this.internal, m, before);
  }

  /** Whether the transaction had already written what it read. */
  private wroteBefore(read: number): boolean {
    const { microOps } = this.transactions;
    for (let m = this.versions.previous[read]!; m >= 0; m = this.versions.previous[m]!) {
      if (microOps.kind[m] === WRITE && microOps.value[m] === microOps.value[read]) return true;
    }
    return false;
  }

  /**
   * Finds dirty-update, a write by a transaction that had read aborted data, and lost-update, in which two transactions
   * read the same version and then write the key.
   */
  checkUpdate(m: number): void {
    const { transactions, versions, firstUpdate, isReported } = this;
    const { ambiguous, installer, versionOf, otherWriter, previous } = versions;
    const read = this.fateOf(m) === COMMITTED ? this.firstReadBefore(m) : -1;
    if (read < 0 || versionOf[read] === NO_VERSION) return;
    const version = versionOf[read]!;
    // If the transaction read the key again and saw another write, it built on that version instead.
    if (ambiguous.has(version) || versionOf[m] === version || versionOf[previous[m]!] !== version) return;
    const other = otherWriter[version]!;
    if (installer[version] === NO_WRITER && other !== NO_WRITER && this.fateOf(other) === ABORTED) {
      if (transactions.microOps.value[read] !== NIL) this.report('dirty-update', this.dirtyUpdate, other, read, m);
    }
    const first = firstUpdate[version]! - 1;
    if (first === NO_WRITER) firstUpdate[version] = m + 1;
    else if (isReported[version] === 0) {
      isReported[version] = 1;
      this.report('lost-update', this.lostUpdate, first, m, version);
    }
  }

  /** If `write` is its transaction's first write to the key, returns the first read before it. Otherwise returns -1. */
  private firstReadBefore(write: number): number {
    const { previous } = this.versions;
    let first = -1;
    for (let m = previous[write]!; m >= 0; m = previous[m]!) {
      if (this.transactions.microOps.kind[m] === WRITE) return -1;
      first = m;
    }
    return first;
  }

  private abortedRead(read: number, writer: number): Evidence {
    return this.evidence(
      [writer, read],
      [
        'T1 failed, so its writes must not be visible.',
        `T2 read ${this.value(read)} from ${this.keyName(read)}, which T1 wrote.`,
      ],
    );
  }

  private intermediateRead(read: number, writer: number): Evidence {
    return this.evidence(
      [writer, read],
      [
        `T1 wrote ${this.value(writer)} to ${this.keyName(read)}, and then overwrote it.`,
        `T2 read ${this.value(read)}: an intermediate state of T1.`,
      ],
    );
  }

  private garbageRead(read: number): Evidence {
    return this.evidence(
      [read],
      [
        `T1 read ${this.value(read)} from ${this.keyName(read)}, but no transaction wrote that value. If it is the initial value, pass --initial.`,
      ],
    );
  }

  private futureRead(read: number): Evidence {
    return this.evidence(
      [read],
      [`T1 read ${this.value(read)} from ${this.keyName(read)}, but T1 wrote that value only later.`],
    );
  }

  private internal(read: number, before: number): Evidence {
    const verb = this.transactions.microOps.kind[before] === READ ? 'read' : 'written';
    return this.evidence(
      [read],
      [`T1 read ${this.value(read)} from ${this.keyName(read)}, although it had just ${verb} ${this.value(before)}.`],
    );
  }

  private dirtyUpdate(aborted: number, read: number, write: number): Evidence {
    return this.evidence(
      [aborted, write],
      [
        'T1 failed, so its writes must not be visible.',
        `T2 read T1's ${this.value(read)} from ${this.keyName(read)}, wrote ${this.value(write)}, and committed.`,
      ],
    );
  }

  private lostUpdate(first: number, second: number, version: number): Evidence {
    const { values } = this.transactions;
    const { installer, value } = this.versions;
    const writer = installer[version]!;
    return this.evidence(
      [first, second],
      [
        `T1 and T2 both read ${formatValue(values[value[version]!]!, 40)} from ${this.keyName(first)} before they wrote it.`,
        `T1 wrote ${this.value(first)} and T2 wrote ${this.value(second)}, and neither saw the other's write.`,
      ],
      writer === NO_WRITER ? [] : [writer],
    );
  }
}
