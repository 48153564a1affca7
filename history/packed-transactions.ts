/**
 * Read-write transactions in columns. A history of sessions stores its values in this form, because an array for each
 * micro-op costs more time and memory than checking a weak isolation level does.
 */
import type { Numbering } from './numbering.ts';
import type { Value } from './value.ts';

/** The value id of a read in a transaction that did not commit. */
export const unreadId = -1;

/**
 * Transaction t is invoked on line 2t, and completes with `ok` or `fail` on line 2t + 1. Every micro-op is `r` or `w`,
 * and a completion repeats its invocation except for the results of reads.
 */
export interface PackedTransactions {
  /** Transaction t has the micro-ops in [start[t], start[t + 1]). */
  readonly start: Int32Array;
  readonly transaction: Int32Array;
  readonly isWrite: Uint8Array;
  /** Each micro-op's id in `keys`. */
  readonly key: Int32Array;
  /** Each micro-op's id in `values`, or `unreadId`. */
  readonly value: Int32Array;
  readonly keys: Numbering;
  /** Id 0 is nil. */
  readonly values: Numbering;
}

/** Returns the value of a line as a list of micro-ops. */
export function unpackLine({ start, isWrite, key, value, keys, values }: PackedTransactions, line: number): Value {
  const [transaction, isCompletion] = [line >>> 1, (line & 1) === 1];
  const microOps = new Array<Value>(start[transaction + 1]! - start[transaction]!);
  for (let i = 0, microOp = start[transaction]!; i < microOps.length; i++, microOp++) {
    const isKnown = isWrite[microOp] === 1 || (isCompletion && value[microOp] !== unreadId);
    microOps[i] = [
      isWrite[microOp] === 1 ? 'w' : 'r',
      keys.values[key[microOp]!]!,
      isKnown ? values.values[value[microOp]!]! : null,
    ];
  }
  return microOps;
}
