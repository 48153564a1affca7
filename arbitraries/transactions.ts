/** Generates the transactions that clients submit to a database. */
import fc from 'fast-check';
import type { Value } from '../history/value.ts';
import { boundedArray, unbiasedArray } from './lists.ts';
import { chance } from './timeline.ts';

/** The data model. In `list-append`, a write appends to a list; in `rw-register`, it overwrites a register. */
export type TransactionWorkload = 'list-append' | 'rw-register';

/** One step of a transaction: `["append", key, element]`, `["w", key, value]`, or `["r", key, null]`. */
export type MicroOp = readonly ['append' | 'w' | 'r', string, Value];

/** A transaction: a sequence of micro-ops. */
export type Transaction = readonly MicroOp[];

/** Options that control the number, length, and keys of generated transactions. */
export interface TransactionShape {
  /** Whether keys hold lists or registers. */
  readonly workload: TransactionWorkload;
  /** The maximum number of transactions. Defaults to 12. */
  readonly transactionsMax?: number;
  /** The number of keys in use at a time. Must be an integer from 1 to 30, or a RangeError is thrown. Defaults to 3. */
  readonly keyCount?: number;
  /**
   * How keys are chosen. With `exponential`, as in Elle, each key is used twice as often as the next. Defaults to
   * `uniform`.
   */
  readonly keyDistribution?: 'uniform' | 'exponential';
  /** The number of writes after which a key is replaced by a new one. Defaults to 32. */
  readonly writesPerKeyMax?: number;
  /** The minimum number of micro-ops per transaction. Defaults to 1. */
  readonly lengthMin?: number;
  /** The maximum number of micro-ops per transaction, inclusive. Defaults to 4. */
  readonly lengthMax?: number;
  /** The percentage of micro-ops that are reads. Defaults to 50. */
  readonly readPercent?: number;
}

/** A micro-op before its key and value are assigned. `slot` indexes the keys currently in use. */
export interface MicroOpShape {
  readonly slot: number;
  readonly writes: boolean;
}

/**
 * Generates lists of transactions. The writes to each key use the values 1, 2, 3, and so on, so they are unique. Keys
 * are named `x`, `y`, `z`, `a`, `b`, and so on.
 *
 * Shrinks toward fewer transactions, fewer micro-ops, and reads of `x`. Linear in the number of micro-ops.
 */
export const transactions = (shape: TransactionShape): fc.Arbitrary<Transaction[]> =>
  unbiasedArray(microOpsOf(shape), shape.transactionsMax ?? transactionsMaxDefault).map((shapes) =>
    assignKeysAndValues(shapes, shape),
  );

export const transactionsMaxDefault = 12;

const keyCountMax = 30;

/** Generates the micro-op shapes of one transaction. */
export function microOpsOf(shape: TransactionShape): fc.Arbitrary<MicroOpShape[]> {
  const { lengthMin = 1, lengthMax = 4, readPercent = 50 } = shape;
  const microOp = fc.record({ slot: slots(shape), writes: chance(100 - readPercent) });
  return boundedArray(microOp, lengthMin, lengthMax);
}

function slots({ keyCount = 3, keyDistribution = 'uniform' }: TransactionShape): fc.Arbitrary<number> {
  if (!Number.isInteger(keyCount) || keyCount < 1 || keyCount > keyCountMax) {
    throw new RangeError(`keyCount must be an integer from 1 to ${keyCountMax}, but is ${keyCount}`);
  }
  if (keyDistribution === 'uniform') return fc.nat({ max: keyCount - 1 });
  const totalWeight = 2 ** keyCount - 1;
  return fc.nat({ max: totalWeight - 1 }).map((sample) => keyCount - 32 + Math.clz32(totalWeight - sample));
}

/** Assigns keys and unique values to micro-op shapes. */
export function assignKeysAndValues(
  shapes: readonly (readonly MicroOpShape[])[],
  { workload, keyCount = 3, writesPerKeyMax = 32 }: TransactionShape,
): Transaction[] {
  const write = workload === 'list-append' ? 'append' : 'w';
  const activeKeys = Array.from({ length: keyCount }, (_, slot) => ({ key: slot, written: 0 }));
  let nextKey = keyCount;
  return shapes.map((microOps) =>
    microOps.map(({ slot, writes }): MicroOp => {
      const active = activeKeys[slot]!;
      if (!writes) return ['r', nameOfKey(active.key), null];
      if (active.written === writesPerKeyMax) {
        active.key = nextKey++;
        active.written = 0;
      }
      return [write, nameOfKey(active.key), ++active.written];
    }),
  );
}

const letters = 'xyzabcdefghijklmnopqrstuvw';

/** Names keys `x` through `w`, then `x1` through `w1`, and so on. */
function nameOfKey(number: number): string {
  const round = Math.floor(number / letters.length);
  return `${letters[number % letters.length]!}${round === 0 ? '' : round}`;
}
