/**
 * Parses the ops of Elle's closed-predicate workload (elle.closed-predicate). An `init` op has a map of the initial rows.
 * A `txn` has the micro-ops `[r k v]`, `[w k v]`, `[insert k v]`, `[delete k]`, and `[rp predicate rows]`. A predicate is
 * `true`, `[= v]`, or `[mod divisor remainder]`.
 */

import { Numbering } from '../../../history/numbering.ts';
import { entriesOf, formatValue, isArray, nameOf, type Value, valuesEqual } from '../../../history/value.ts';
import { ModelMismatch } from '../../models/model.ts';
import { COMMITTED, type Timeline } from '../transactions.ts';

/** The value of a row that does not exist. */
export const absent = null;

export interface PredicateRead {
  readonly f: 'rp';
  readonly predicate: Value;
  /** Whether a row with this value matches. An absent row never does. */
  matches(value: Value): boolean;
  /** The returned rows, by key id. */
  readonly rows: ReadonlyMap<number, Value>;
}

/** A micro-op, with the id of its key. A delete writes `absent`. */
export type RowOp = { readonly f: 'r' | 'w'; readonly key: number; readonly value: Value } | PredicateRead;

export interface RowOps {
  /** Each transaction's micro-ops, without reads whose results are unknown. An `init` consists of writes. */
  readonly byTransaction: readonly (readonly RowOp[])[];
  /** The keys, indexed by id. */
  readonly keys: readonly Value[];
}

const itemOps = new Set(['r', 'w', 'insert', 'delete']);

/** @throws ModelMismatch if an op has another shape */
export function rowOpsOf({ history, invocation, completion, fate }: Timeline): RowOps {
  const keys = new Numbering();
  /** The keys by their text, because the field names of a JSON object are strings even if the keys are numbers. */
  const keysByText = new Map<string, Value>();
  for (const line of invocation) {
    const value = history.value(line);
    for (const micro of isArray(value) ? value : []) {
      if (isArray(micro) && itemOps.has(nameOf(micro[0]) ?? '') && typeof micro[1] === 'number') {
        keysByText.set(String(micro[1]), micro[1]);
      }
    }
  }
  const rowsIn = (map: Value, line: number): Map<number, Value> => {
    const entries = map === null ? [] : (entriesOf(map) ?? throwMismatch(line, map, 'a map from keys to values'));
    const idOf = (key: Value): number => keys.of(typeof key === 'string' ? (keysByText.get(key) ?? key) : key);
    return new Map(entries.map(([key, value]) => [idOf(key), value]));
  };
  const parse = (micro: Value, line: number): RowOp => {
    const [name, subject, value = null] = isArray(micro) ? micro : [];
    const f = nameOf(name) ?? '';
    if (subject === undefined || !(f === 'rp' || itemOps.has(f))) {
      return throwMismatch(line, micro, 'a micro-op r, w, insert, delete, or rp');
    }
    if (f === 'rp') return { f, predicate: subject, matches: matcherOf(subject, line), rows: rowsIn(value, line) };
    return { f: f === 'r' ? 'r' : 'w', key: keys.of(subject), value: f === 'delete' ? absent : value };
  };
  const byTransaction = Array.from(invocation, (invocationLine, t): readonly RowOp[] => {
    const hasResult = fate[t] === COMMITTED && history.value(completion[t]!) !== null;
    const f = history.f(invocationLine);
    if (f === 'init') {
      const line = hasResult && history.value(invocationLine) === null ? completion[t]! : invocationLine;
      return [...rowsIn(history.value(line), line)].map(([key, value]) => ({ f: 'w', key, value }));
    }
    const line = hasResult ? completion[t]! : invocationLine;
    const value = history.value(line);
    if (f !== 'txn' || !isArray(value) || history.keyIds[invocationLine] !== -1)
      return throwMismatch(line, value, 'a list of micro-ops');
    return value.map((micro) => parse(micro, line)).filter((op) => hasResult || op.f === 'w');
  });
  return { byTransaction, keys: keys.values };
}

const isInteger = (value: Value | undefined): value is number | bigint =>
  typeof value === 'bigint' || Number.isInteger(value);

function matcherOf(predicate: Value, line: number): (value: Value) => boolean {
  if (predicate === true || nameOf(predicate) === 'true') return (value) => value !== absent;
  const [name, first, second, ...rest] = isArray(predicate) ? predicate : [];
  if (nameOf(name) === '=' && first !== undefined && second === undefined) {
    return (value) => value !== absent && valuesEqual(value, first);
  }
  if (nameOf(name) === 'mod' && isInteger(first) && first > 0 && isInteger(second) && rest.length === 0) {
    const [divisor, remainder] = [BigInt(first), BigInt(second)];
    // As in Clojure, the remainder of a negative number is not negative.
    return (value) =>
      value !== absent &&
      (isInteger(value)
        ? ((BigInt(value) % divisor) + divisor) % divisor === remainder
        : throwMismatch(line, predicate, `a predicate that applies to the value ${formatValue(value, 40)}`));
  }
  return throwMismatch(line, predicate, 'a predicate true, [= value], or [mod divisor remainder]');
}

function throwMismatch(line: number, found: Value, expected: string): never {
  throw new ModelMismatch(line, `op ${line} has ${formatValue(found, 40)}; expected ${expected}`);
}
