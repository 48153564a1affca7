/**
 * Read-write transactions in columns. A history of sessions stores its values in this form, because an array for each
 * micro-op costs more time and memory than checking a weak isolation level does.
 */

import { type History, invokeCode, nullValueCode } from './history.ts';
import { HistoryBuilder } from './history-builder.ts';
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
function unpackLine({ start, isWrite, key, value, keys, values }: PackedTransactions, line: number): Value {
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

/** The process, the one-based file line, and the type code of the completion of each transaction. */
type TransactionColumns = Readonly<Record<'process' | 'line' | 'type', ArrayLike<number>>>;

/** Builds a history of `txn` ops without times. The value of a line is unpacked when it is first read. */
export function packedHistory(packed: PackedTransactions, { process, line, type }: TransactionColumns): History {
  const length = 2 * (packed.start.length - 1);
  const column = (): Int32Array => new Int32Array(length);
  const [processes, lines, valueCodes, pairs] = [column(), column(), column(), column()];
  const types = new Uint8Array(length);
  for (let i = 0; i < length; i++) {
    processes[i] = process[i >>> 1]!;
    lines[i] = line[i >>> 1]!;
    types[i] = (i & 1) === 0 ? invokeCode : type[i >>> 1]!;
    valueCodes[i] = nullValueCode + 1 + i;
    pairs[i] = i ^ 1;
  }
  let unpacked: Value[] | undefined;
  return new HistoryBuilder().build().revised({
    length,
    times: new Float64Array(length).fill(Number.NaN),
    processes,
    types,
    fIds: column(),
    keyIds: column().fill(-1),
    valueCodes,
    lines,
    pairs,
    fNames: length > 0 ? ['txn'] : [],
    values: [null],
    valueOfId(id) {
      unpacked ??= new Array<Value>(length);
      unpacked[id - 1] ??= unpackLine(packed, id - 1);
      return unpacked[id - 1]!;
    },
    packed,
  });
}
