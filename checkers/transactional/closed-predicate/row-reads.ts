/**
 * Infers which version of each row a read saw. A key has at most two versions: the initial one, and the one that its only
 * writer installed. A predicate read therefore says something even about the rows that it did not return: if exactly one
 * version matches, the read saw the other one (Adya 1999, section 3.1.1, calls these versions its version set).
 */
import { formatValue, type Value, valuesEqual } from '../../../history/value.ts';
import { RW, WR } from '../graph.ts';
import { ABORTED, type Timeline } from '../transactions.ts';
import { absent, type PredicateRead, type RowOps } from './row-ops.ts';

interface Write {
  readonly writer: number;
  readonly value: Value;
}

/** The writes of one key. */
export interface Row {
  /** The write of the `init` op, if the row exists initially. */
  initial?: Write;
  /** The other writes that may have committed. Reads of the key are ignored if there are several. */
  readonly changes: Write[];
  readonly aborted: Write[];
}

/** The result of a read for one key. `value` is `absent` if a predicate read did not return the key. */
export interface RowRead {
  readonly key: number;
  readonly value: Value;
  readonly predicateRead?: PredicateRead;
}

/** A dependency between the reader and `writer`, or an anomaly that needs no cycle. */
export type Inference =
  | { readonly read: RowRead; readonly kind: typeof WR | typeof RW; readonly write: Write }
  | { readonly read: RowRead; readonly anomaly: string; readonly problem: string; readonly write?: Write };

export function rowsOf({ history, invocation, fate }: Timeline, { byTransaction, keys }: RowOps): readonly Row[] {
  const rows = keys.map((): Row => ({ changes: [], aborted: [] }));
  byTransaction.forEach((ops, writer) => {
    for (const op of ops) {
      if (op.f !== 'w') continue;
      const [row, write] = [rows[op.key]!, { writer, value: op.value }];
      if (fate[writer] === ABORTED) row.aborted.push(write);
      else if (history.f(invocation[writer]!) === 'init') row.initial = write;
      else row.changes.push(write);
    }
  });
  return rows;
}

/** Returns all inferences from one transaction's reads. A predicate read takes time linear in the keys. */
export function inferencesOf(reader: number, { byTransaction }: RowOps, rows: readonly Row[]): readonly Inference[] {
  const written = new Set<number>();
  const inferences: Inference[] = [];
  const inferFrom = (read: RowRead): void => {
    const row = rows[read.key]!;
    if (row.changes.length <= 1) inferences.push(...infer(reader, read, row, written.has(read.key)));
  };
  for (const op of byTransaction[reader]!) {
    if (op.f === 'rp')
      for (const key of rows.keys()) inferFrom({ key, value: op.rows.get(key) ?? absent, predicateRead: op });
    else if (op.f === 'r') inferFrom(op);
    else written.add(op.key);
  }
  return inferences;
}

function infer(reader: number, read: RowRead, { initial, changes, aborted }: Row, isWritten: boolean): Inference[] {
  const { value, predicateRead } = read;
  const [change] = changes;
  const explains = (version: Value): boolean =>
    predicateRead === undefined || value !== absent ? valuesEqual(version, value) : !predicateRead.matches(version);
  const anomalyOf = (anomaly: string, problem: string, write?: Write): Inference => ({
    read,
    anomaly,
    problem,
    ...(write && { write }),
  });
  const readsFrom = (write: Write | undefined): Inference[] => (write ? [{ read, kind: WR, write }] : []);
  const misses = (write: Write | undefined): Inference[] => (write ? [{ read, kind: RW, write }] : []);

  if (predicateRead !== undefined && value !== absent && !predicateRead.matches(value)) {
    return [anomalyOf('predicate-mismatch', 'that row does not match the predicate')];
  }
  if (isWritten) {
    return explains(change!.value)
      ? []
      : [anomalyOf('internal', `it had already ${describeWrite(change!.value, 'that key')}`)];
  }
  const [isOld, isNew] = [explains(initial?.value ?? absent), change !== undefined && explains(change.value)];
  if (isOld && isNew) return value === absent ? [] : readsFrom(initial);
  if (isOld) return [...readsFrom(initial), ...misses(change)];
  if (isNew)
    return change!.writer === reader ? [anomalyOf('future-read', 'it made that change only later')] : readsFrom(change);
  if (value === absent) {
    // The read saw the state before the `init` op.
    return [
      ...misses(initial),
      ...(predicateRead ? [anomalyOf('predicate-read-miss', 'every version of that row matches')] : []),
    ];
  }
  const source = aborted.find((write) => valuesEqual(write.value, value));
  return [
    source
      ? anomalyOf('G1a', 'T2, which wrote that value, failed', source)
      : anomalyOf('garbage-read', 'no transaction wrote that value'),
  ];
}

export const describeWrite = (value: Value, key: string): string =>
  value === absent ? `deleted ${key}` : `set ${key} to ${formatValue(value, 40)}`;

/** Describes a read as the predicate of a sentence. */
export function describeRead({ value, predicateRead }: RowRead, key: string): string {
  const result = value === absent ? `did not find ${key}` : `found ${key} = ${formatValue(value, 40)}`;
  return predicateRead === undefined
    ? result
    : `${result} by the predicate ${formatValue(predicateRead.predicate, 40)}`;
}
