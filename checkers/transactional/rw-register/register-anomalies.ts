/**
 * Finds the non-cycle anomalies in an rw-register history (Alvaro and Kingsbury 2020, section 5). Only reads by
 * committed transactions count.
 */
import { formatValue } from '../../../history/value.ts';
import { int32Column, uint8Column } from '../../columns.ts';
import { anomalySearch, type ExamplesByAnomaly } from '../anomaly-search.ts';
import type { Evidence } from '../evidence.ts';
import { ABORTED, COMMITTED, NIL, READ, type Transactions, UNKNOWN, WRITE } from '../transactions.ts';
import { NO_VERSION, NO_WRITER, type RegisterVersions } from './register-versions.ts';

/** The evidence lists wrong writers first, then anomalies within a transaction, then those of updates. */
const rankOf = (anomaly: string): number =>
  anomaly.endsWith('-update') ? 2 : ['internal', 'missed-own-write', 'future-read'].includes(anomaly) ? 1 : 0;

/**
 * Finds G1a, G1b, garbage-read, internal, future-read, dirty-update, and lost-update, in linear time. Unless
 * `trustsNil` is set, reading nil and then another value does not count as `internal`.
 */
export function registerAnomalies(
  transactions: Transactions,
  versions: RegisterVersions,
  trustsNil: boolean,
): ExamplesByAnomaly {
  const { examples, report, fateOf, isSameTransaction, evidence, keyName, format } = anomalySearch(transactions);
  const { ambiguous, installer, versionOf, otherWriter, previous, value } = versions;
  const { microOps, values } = transactions;
  /** The last transaction with an internal anomaly. */
  let lastReported = -1;
  /** For each version, the first write that built on it, plus 1, and whether a lost update has been reported. */
  const firstUpdate = int32Column(versions.length);
  const isReported = uint8Column(versions.length);

  const { start, transaction, kind } = microOps;
  for (let m = 0; m < microOps.length; m++) {
    const isFirst = previous[m]! < 0;
    if (kind[m] === WRITE) {
      if (!isFirst) checkUpdate(m);
    } else if (microOps.value[m] !== UNKNOWN) {
      // A first read of what another transaction installed has none of these anomalies.
      const writer = installer[versionOf[m]!]!;
      if (isFirst && writer !== NO_WRITER && (writer < m || writer >= start[transaction[m]! + 1]!)) continue;
      checkWriter(m);
      checkWithinTransaction(m);
    }
  }
  return new Map([...examples].sort(([a], [b]) => rankOf(a) - rankOf(b)));

  /** Finds G1a, G1b, and garbage-read. */
  function checkWriter(m: number): void {
    const version = versions.versionOf[m]!;
    if (versions.installer[version] !== NO_WRITER || transactions.microOps.value[m] === NIL) return;
    const writer = versions.otherWriter[version]!;
    if (writer === NO_WRITER) report('garbage-read', garbageRead, m);
    else if (fateOf(writer) === ABORTED) report('G1a', abortedRead, m, writer);
    else if (!isSameTransaction(writer, m) && !versions.ambiguous.has(version))
      report('G1b', intermediateRead, m, writer);
  }

  /** Finds future-read, missed-own-write, and the first internal anomaly of each transaction. */
  function checkWithinTransaction(m: number): void {
    const t = microOps.transaction[m]!;
    const version = versions.versionOf[m]!;
    const installer = versions.installer[version]!;
    const writer = installer === NO_WRITER ? versions.otherWriter[version]! : installer;
    if (writer > m && isSameTransaction(writer, m) && !versions.ambiguous.has(version) && !wroteBefore(m)) {
      report('future-read', futureRead, m);
    }
    let before = versions.previous[m]!;
    while (before >= 0 && microOps.value[before] === UNKNOWN) before = versions.previous[before]!;
    if (before < 0 || microOps.value[before] === microOps.value[m]) return;
    let write = before;
    while (write >= 0 && microOps.kind[write] !== WRITE) write = versions.previous[write]!;
    if (write >= 0 && microOps.value[write] !== microOps.value[m]) report('missed-own-write', internal, m, write);
    if (lastReported === t || (!trustsNil && microOps.value[before] === NIL)) return;
    lastReported = t;
    report('internal', internal, m, before);
  }

  /** Whether the transaction had already written what it read. */
  function wroteBefore(read: number): boolean {
    for (let m = versions.previous[read]!; m >= 0; m = versions.previous[m]!) {
      if (microOps.kind[m] === WRITE && microOps.value[m] === microOps.value[read]) return true;
    }
    return false;
  }

  /**
   * Finds dirty-update, a write by a transaction that had read aborted data, and lost-update, in which two transactions
   * read the same version and then write the key.
   */
  function checkUpdate(m: number): void {
    const read = fateOf(m) === COMMITTED ? firstReadBefore(m) : -1;
    if (read < 0 || versionOf[read] === NO_VERSION) return;
    const version = versionOf[read]!;
    // If the transaction read the key again and saw another write, it built on that version instead.
    if (ambiguous.has(version) || versionOf[m] === version || versionOf[previous[m]!] !== version) return;
    const other = otherWriter[version]!;
    if (installer[version] === NO_WRITER && other !== NO_WRITER && fateOf(other) === ABORTED) {
      if (transactions.microOps.value[read] !== NIL) report('dirty-update', dirtyUpdate, other, read, m);
    }
    const first = firstUpdate[version]! - 1;
    if (first === NO_WRITER) firstUpdate[version] = m + 1;
    else if (isReported[version] === 0) {
      isReported[version] = 1;
      report('lost-update', lostUpdate, first, m, version);
    }
  }

  /** If `write` is its transaction's first write to the key, returns the first read before it. Otherwise returns -1. */
  function firstReadBefore(write: number): number {
    let first = -1;
    for (let m = previous[write]!; m >= 0; m = previous[m]!) {
      if (transactions.microOps.kind[m] === WRITE) return -1;
      first = m;
    }
    return first;
  }

  function abortedRead(read: number, writer: number): Evidence {
    return evidence(
      [writer, read],
      [
        'T1 failed, so its writes must not be visible.',
        `T2 read ${format(read)} from ${keyName(read)}, which T1 wrote.`,
      ],
    );
  }

  function intermediateRead(read: number, writer: number): Evidence {
    return evidence(
      [writer, read],
      [
        `T1 wrote ${format(writer)} to ${keyName(read)}, and then overwrote it.`,
        `T2 read ${format(read)}: an intermediate state of T1.`,
      ],
    );
  }

  function garbageRead(read: number): Evidence {
    return evidence(
      [read],
      [
        `T1 read ${format(read)} from ${keyName(read)}, but no transaction wrote that value. If it is the initial value, pass --initial.`,
      ],
    );
  }

  function futureRead(read: number): Evidence {
    return evidence([read], [`T1 read ${format(read)} from ${keyName(read)}, but T1 wrote that value only later.`]);
  }

  function internal(read: number, before: number): Evidence {
    const verb = transactions.microOps.kind[before] === READ ? 'read' : 'written';
    return evidence(
      [read],
      [`T1 read ${format(read)} from ${keyName(read)}, although it had just ${verb} ${format(before)}.`],
    );
  }

  function dirtyUpdate(aborted: number, read: number, write: number): Evidence {
    return evidence(
      [aborted, write],
      [
        'T1 failed, so its writes must not be visible.',
        `T2 read T1's ${format(read)} from ${keyName(read)}, wrote ${format(write)}, and committed.`,
      ],
    );
  }

  function lostUpdate(first: number, second: number, version: number): Evidence {
    const writer = installer[version]!;
    return evidence(
      [first, second],
      [
        `T1 and T2 both read ${formatValue(values[value[version]!]!, 40)} from ${keyName(first)} before they wrote it.`,
        `T1 wrote ${format(first)} and T2 wrote ${format(second)}, and neither saw the other's write.`,
      ],
      writer === NO_WRITER ? [] : [writer],
    );
  }
}
