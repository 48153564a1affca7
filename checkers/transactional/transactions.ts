/**
 * A history's transactions in columnar form, with a second table for their micro-ops. Keys and values are interned, so
 * later passes compare only integers. Takes about 20 bytes per transaction and 18 per micro-op.
 */
import { failCode, type History, okCode } from '../../history/history.ts';
import { Numbering } from '../../history/numbering.ts';
import type { PackedTransactions } from '../../history/packed-transactions.ts';
import { formatValue, isArray, nameOf, type Value } from '../../history/value.ts';
import { int32Column, uint8Column } from '../columns.ts';
import { ModelMismatch } from '../models/model.ts';

/** The transaction completed with `ok`. */
export const COMMITTED = 0;
/** The transaction completed with `info` or not at all. It may take effect at any later time or never. */
export const INDETERMINATE = 1;
/** The transaction completed with `fail`. */
export const ABORTED = 2;

export const READ = 0;
export const APPEND = 1;
export const WRITE = 2;

/** The id of a register's initial value, which is nil by default. */
export const NIL = 0;

/** An unknown read result: the transaction did not commit, or its completion has no value. */
export const UNKNOWN = -1;

/** The data type of a history's keys: append-only lists or read-write registers. */
export type ReadShape = 'lists' | 'registers';

/** When each transaction ran, and how it ended. */
export interface Timeline {
  readonly history: History;
  readonly length: number;
  /** The history index of each invocation, in ascending order. */
  readonly invocation: Int32Array;
  /** The history index of each completion, or -1. */
  readonly completion: Int32Array;
  /** COMMITTED, INDETERMINATE, or ABORTED. */
  readonly fate: Uint8Array;
  readonly process: Int32Array;
}

export interface Transactions extends Timeline {
  readonly microOps: MicroOps;
  /** The keys, indexed by id. */
  readonly keys: readonly Value[];
  /** The values, indexed by id. Id 0 is the initial value. */
  readonly values: readonly Value[];
  /** Returns a value's id, or -1 if it has none, which implies that no transaction wrote it. */
  numberOf(value: Value): number;
}

/** All micro-ops, grouped by transaction and in execution order. */
export interface MicroOps {
  readonly length: number;
  /** Transaction t has the micro-ops in [start[t], start[t + 1]). */
  readonly start: Int32Array;
  readonly transaction: Int32Array;
  /** READ, APPEND, or WRITE. */
  readonly kind: Uint8Array;
  readonly key: Int32Array;
  /**
   * The id of the value that was written, appended, or read from a register. For a list read, the id of the last
   * element. UNKNOWN if the result is unknown or the list is empty.
   */
  readonly value: Int32Array;
  /** The length of a list read, or UNKNOWN for a read with an unknown result. Otherwise 0. */
  readonly size: Int32Array;
}

/** Called in micro-op order for each non-empty list that a committed transaction read. */
export type OnListRead = (microOp: number, key: number, list: readonly Value[]) => void;

/**
 * Parses every client op as a transaction: a list of micro-ops `[f key value]`. `f` is a keyword or string: `r` or
 * `read`, `append` for lists, and `w` or `write` for registers. An ok without a value is treated as the invoked
 * transaction with unknown read results. `initial` is the registers' initial value. Linear in the micro-ops, because
 * only the last element of each list is inspected.
 *
 * @throws ModelMismatch if an op is not such a transaction
 */
export function transactionsOf(
  history: History,
  shape: ReadShape,
  onListRead?: OnListRead,
  initial: Value = null,
): Transactions {
  const timeline = timelineOf(history);
  if (history.packed !== undefined && shape === 'registers' && initial === null)
    return fromPacked(timeline, history.packed);
  const { length, invocation, completion, fate } = timeline;
  const start = int32Column(length + 1);
  for (let t = 0; t < length; t++) {
    const line = invocation[t]!;
    if (history.keyIds[line] !== -1) throw independentKeyError(line);
    start[t + 1] = start[t]! + microOpsOn(history, microOpsLine(history, line, completion[t]!, fate[t]!)).length;
  }

  const count = start[length]!;
  const transaction = int32Column(count);
  const kind = uint8Column(count);
  const key = int32Column(count);
  const value = int32Column(count);
  const size = int32Column(count);
  const keys = new Numbering();
  const values = new Numbering();
  values.of(initial);
  for (let t = 0; t < length; t++) {
    const line = microOpsLine(history, invocation[t]!, completion[t]!, fate[t]!);
    const list = microOpsOn(history, line);
    for (let i = 0, m = start[t]!; i < list.length; i++, m++) {
      const microOp = list[i]!;
      const microOpKind = isArray(microOp) && microOp.length >= 2 ? kindOf(microOp[0]!, shape) : NO_KIND;
      if (microOpKind === NO_KIND) throw mismatchError(line, microOp, shape);
      const operand = (microOp as readonly Value[])[2] ?? null;
      transaction[m] = t;
      kind[m] = microOpKind;
      key[m] = keys.of((microOp as readonly Value[])[1]!);
      if (microOpKind !== READ) {
        value[m] = values.of(operand);
      } else if (line === invocation[t]) {
        value[m] = UNKNOWN;
        size[m] = UNKNOWN;
      } else if (shape === 'registers') {
        value[m] = values.of(operand);
      } else {
        if (operand !== null && !isArray(operand)) throw mismatchError(line, microOp, shape);
        const listLength = operand === null ? 0 : operand.length;
        size[m] = listLength;
        value[m] = listLength === 0 ? UNKNOWN : values.of(operand![listLength - 1]!);
        if (listLength > 0) onListRead?.(m, key[m]!, operand!);
      }
    }
  }
  return {
    ...timeline,
    microOps: { length: count, start, transaction, kind, key, value, size },
    keys: keys.values,
    values: values.values,
    numberOf: (operand) => values.find(operand),
  };
}

/** Shares the columns of a packed history, whose ids for nil and for an unread value are NIL and UNKNOWN. */
function fromPacked(timeline: Timeline, packed: PackedTransactions): Transactions {
  const { start, transaction, isWrite, key, value, keys, values } = packed;
  const { length } = key;
  const kind = uint8Column(length);
  const size = int32Column(length);
  for (let m = 0; m < length; m++) {
    kind[m] = isWrite[m] === 1 ? WRITE : READ;
    if (value[m] === UNKNOWN) size[m] = UNKNOWN;
  }
  return {
    ...timeline,
    microOps: { length, start, transaction, kind, key, value, size },
    keys: keys.values,
    values: values.values,
    numberOf: (operand) => values.find(operand),
  };
}

/** Treats every client op as a transaction. Linear. */
export function timelineOf(history: History): Timeline {
  const invocation = history.clientInvocations();
  const { length } = invocation;
  const completion = int32Column(length);
  const fate = uint8Column(length);
  const process = int32Column(length);
  for (let t = 0; t < length; t++) {
    const completed = history.completionOf(invocation[t]!);
    completion[t] = completed;
    fate[t] = completed < 0 ? INDETERMINATE : outcomeOf(history.types[completed]!);
    process[t] = history.processes[invocation[t]!]!;
  }
  return { history, length, invocation, completion, fate, process };
}

/** Returns the list that a micro-op read, or an empty list if the result is unknown. */
export function listRead(transactions: Transactions, microOp: number): readonly Value[] {
  const { history, completion, microOps } = transactions;
  if (microOps.size[microOp]! <= 0) return [];
  const t = microOps.transaction[microOp]!;
  const list = microOpsOn(history, completion[t]!)[microOp - microOps.start[t]!] as readonly Value[];
  return list[2] as readonly Value[];
}

const outcomeOf = (type: number): number => (type === okCode ? COMMITTED : type === failCode ? ABORTED : INDETERMINATE);

/**
 * Returns the history index of the op that lists a transaction's micro-ops: the ok if it has a value, and otherwise the
 * invocation, which has no read results.
 */
const microOpsLine = (history: History, invocation: number, completion: number, outcome: number): number =>
  outcome === COMMITTED && history.value(completion) !== null ? completion : invocation;

function microOpsOn(history: History, line: number): readonly Value[] {
  const value = history.value(line);
  if (isArray(value)) return value;
  throw new ModelMismatch(line, `op ${line} has the value ${formatValue(value, 40)}; expected a list of micro-ops`);
}

const NO_KIND = -1;

function kindOf(f: Value, shape: ReadShape): number {
  const name = typeof f === 'string' ? f : nameOf(f);
  if (name === 'r' || name === 'read') return READ;
  if (shape === 'lists') return name === 'append' ? APPEND : NO_KIND;
  return name === 'w' || name === 'write' ? WRITE : NO_KIND;
}

function independentKeyError(line: number): ModelMismatch {
  return new ModelMismatch(line, `op ${line} is on an independent key; expected transactions, which name their keys`);
}

function mismatchError(line: number, microOp: Value, shape: ReadShape): ModelMismatch {
  const expected =
    shape === 'lists' ? '["append" key element] or ["r" key list]' : '["w" key value] or ["r" key value]';
  return new ModelMismatch(line, `op ${line} has the micro-op ${formatValue(microOp, 40)}; expected ${expected}`);
}
