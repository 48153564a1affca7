/**
 * Maps each (key, element) pair to the micro-op that appended it. Elements should be unique per key, but a client may
 * retry a failed append, in which case the element belongs to the retry.
 */
import { KeyTables } from '../key-tables.ts';
import { ABORTED, APPEND, type Transactions } from '../transactions.ts';

export const NO_WRITER = -1;

/** The items are appends, so `find` returns the micro-op that appended an element, or NO_WRITER. */
export class AppendIndex extends KeyTables {
  /**
   * The keys with an element that was appended more than once, each with two such appends. Aborted appends do not
   * count.
   */
  readonly ambiguous = new Map<number, readonly [number, number]>();

  constructor(transactions: Transactions) {
    const { length, kind, key, value, transaction } = transactions.microOps;
    super(transactions, value, (m) => kind[m] === APPEND);
    const isAborted = (m: number): boolean => transactions.fate[transaction[m]!] === ABORTED;
    for (let m = 0; m < length; m++) {
      if (kind[m] !== APPEND) continue;
      const slot = this.slotOf(key[m]!, value[m]!);
      const other = this.slots[slot]!;
      if (other === NO_WRITER || (isAborted(other) && !isAborted(m))) this.slots[slot] = m;
      else if (!isAborted(m) && !this.ambiguous.has(key[m]!)) this.ambiguous.set(key[m]!, [other, m]);
    }
  }
}
