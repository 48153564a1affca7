/**
 * Detects a write to a register that lands between two writes of another transaction. This is a write cycle (Adya's
 * G0), which every model prohibits. Checkers that consider only final writes, such as `rw-register`, miss it; see the
 * Maelstrom issue "does not detect g0 write cycles". As in Maelstrom, the version order is inferred from each
 * transaction's last read or write of the key before it wrote. Takes linear time.
 */
import { type History, okCode } from '../../history/history.ts';
import { formatValue, isArray, nameOf, type Value, valueKey } from '../../history/value.ts';
import type { Checker, Verdict } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { type Finding, Findings } from './findings.ts';
import { verdictFrom } from './object-checker.ts';

export interface InterleavedWritesVerdict extends Verdict {
  readonly findings: readonly Finding[];
}

export const interleavingHeadlines = { G0: { name: 'Dirty write', at: 'all' } } as const;

/** Checks transactions of `r` and `w` micro-ops. Each value must be written to a key at most once. */
export const interleavedWrites: Checker = { name: 'interleaved-writes', check };

interface Write {
  readonly value: Value;
  /** The transaction's completion line. */
  readonly txn: number;
  /** The version that it overwrote, if known. */
  readonly overwritten: string | undefined;
}

/** The maximum number of intervening writes that the search follows. */
const interveningMax = 100;

function check(history: History): InterleavedWritesVerdict {
  const writes = new Map<string, Write>();
  for (const invocation of history.clientInvocations()) {
    const txn = history.completionOf(invocation);
    if (txn >= 0 && history.types[txn] === okCode) collect(history.value(txn), txn, writes);
  }
  const findings = new Findings<typeof interleavingHeadlines>();
  for (const write of writes.values()) {
    const intervening: Write[] = [];
    let earlier = writes.get(write.overwritten ?? '');
    while (earlier !== undefined && earlier.txn !== write.txn && intervening.length < interveningMax) {
      intervening.push(earlier);
      earlier = writes.get(earlier.overwritten ?? '');
    }
    const [other] = intervening;
    if (other === undefined || earlier?.txn !== write.txn) continue;
    findings.add('G0', () => ({
      lines: [write.txn, other.txn],
      sentence: `The transaction of process ${history.process(write.txn)} that completed ${formatWhen(history, write.txn)} wrote ${formatValue(earlier.value)} and later ${formatValue(write.value)}, and process ${history.process(other.txn)} wrote ${formatValue(other.value)} to the same key in between.`,
    }));
  }
  return { ...verdictFrom(findings.reason(['G0'])), findings: findings.reported };
}

function collect(microOps: Value, txn: number, writes: Map<string, Write>): void {
  if (!isArray(microOps)) return;
  /** For each key, the version that the transaction last read or wrote. */
  const lastVersions = new Map<string, string>();
  for (const microOp of microOps) {
    if (!isArray(microOp)) continue;
    const [f = null, key = null, value = null] = microOp;
    const version = valueKey([key, value]);
    if (nameOf(f) === 'w') writes.set(version, { value, txn, overwritten: lastVersions.get(valueKey(key)) });
    lastVersions.set(valueKey(key), version);
  }
}
