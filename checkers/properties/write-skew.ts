/**
 * Detects write skew on predicates, Adya's G2 (Jepsen, tests/adya.clj). For each key, two transactions query for rows
 * and, if there are none, each inserts one into a different table. Under serializability the second sees the first
 * one's row, so at most one insert succeeds. Snapshot isolation allows both.
 */
import { type History, okCode } from '../../history/history.ts';
import { formatValue, isArray, type Json, toJson, type Value } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { ValueNumbers } from '../models/value-numbers.ts';
import { Findings } from './findings.ts';
import { allKeysChecker, type ObjectVerdict, verdictFrom } from './object-checker.ts';
import type { Property } from './property.ts';
import { UncheckableOp, unknownCall } from './uncheckable-ops.ts';

export interface WriteSkewVerdict extends ObjectVerdict {
  readonly keyCount: number;
  /** The number of keys with exactly one successful insert. */
  readonly legalCount: number;
  /** The number of keys with several successful inserts. */
  readonly illegalCount: number;
  /** The first 100 such keys. */
  readonly illegal: readonly { readonly key: Json; readonly inserts: number }[];
}

/** Checks `insert` ops in linear time. If an op has no key, its value must be `[key [a b]]`. */
export const writeSkew: Checker = allKeysChecker('write-skew', check);

const headlines = { 'write-skew': { name: 'Write skew', at: 'all' } } as const;

export const writeSkewProperty: Property = {
  name: 'write-skew',
  summary: "If two transactions each find no row and insert one, at most one commits (Adya's G2).",
  fs: ['insert'],
  checker: () => writeSkew,
  timeless: true,
  checkedFor: 'G2',
  headlines,
};

const illegalMax = 100;

function check(history: History): WriteSkewVerdict {
  const numbers = new ValueNumbers();
  const keys = numbers.values;
  const inserts: number[] = [];
  const firstInsertOf: number[] = [];
  const findings = new Findings<typeof headlines>();
  for (const line of history.clientInvocations()) {
    const key = keyOf(history, line);
    const number = numbers.of(key);
    if (number === inserts.length) {
      inserts.push(0);
      firstInsertOf.push(line);
    }
    const completion = history.completionOf(line);
    if (completion < 0 || history.types[completion] !== okCode) continue;
    inserts[number]!++;
    if (inserts[number] === 1) firstInsertOf[number] = line;
    if (inserts[number] !== 2) continue;
    const first = firstInsertOf[number]!;
    const describeInsert = (insert: number): string =>
      `process ${history.process(insert)} inserted ${formatValue(history.value(insert))} ${formatWhen(history, history.completionOf(insert))}`;
    findings.add('write-skew', () => ({
      lines: [first, history.completionOf(first), line, completion],
      sentence: `For key ${formatValue(key)}, ${describeInsert(first)} and ${describeInsert(line)}, although each first checked that no row existed.`,
    }));
  }
  const illegal = [...keys.keys()].filter((number) => inserts[number]! > 1);
  return {
    ...verdictFrom(findings.reason(['write-skew'])),
    keyCount: keys.length,
    legalCount: inserts.filter((count) => count === 1).length,
    illegalCount: illegal.length,
    illegal: illegal.slice(0, illegalMax).map((number) => ({ key: toJson(keys[number]!), inserts: inserts[number]! })),
    findings: findings.reported,
  };
}

function keyOf(history: History, line: number): Value {
  const f = history.f(line);
  if (f !== 'insert') {
    throw unknownCall(f, line, 'write-skew', ['insert']);
  }
  const key = history.key(line);
  if (key !== undefined) return key;
  const value = history.value(line);
  if (isArray(value) && value.length === 2 && isArray(value[1])) return value[0]!;
  throw new UncheckableOp(`the op is an insert of ${formatValue(value)}; expected [key [a b]]`, line);
}
