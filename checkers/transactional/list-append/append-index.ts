/**
 * Maps each (key, element) pair to the micro-op that appended it. Elements should be unique per key, but a client may
 * retry a failed append, in which case the element belongs to the retry.
 */
import { int32Column } from '../../columns.ts';
import { ABORTED, APPEND, type Transactions } from '../transactions.ts';

export const NO_WRITER = -1;

/**
 * One open-addressing hash table per key, stored contiguously because consecutive lookups usually share a key. Takes up
 * to 16 bytes per append.
 */
export class AppendIndex {
  /**
   * The keys with an element that was appended more than once, each with two such appends. Aborted appends do not
   * count.
   */
  readonly ambiguous = new Map<number, readonly [number, number]>();
  private readonly value: Int32Array;
  private readonly tableStart: Int32Array;
  private readonly table: Int32Array;

  constructor({ microOps, keys, fate }: Transactions) {
    const { length, kind, key, value, transaction } = microOps;
    const isAborted = (m: number): boolean => fate[transaction[m]!] === ABORTED;
    this.value = value;
    const counts = int32Column(keys.length);
    for (let m = 0; m < length; m++) if (kind[m] === APPEND) counts[key[m]!]!++;
    this.tableStart = int32Column(keys.length + 1);
    for (let k = 0; k < keys.length; k++) {
      const size = counts[k] === 0 ? 0 : 4 << (31 - Math.clz32(counts[k]!));
      this.tableStart[k + 1] = this.tableStart[k]! + size;
    }
    this.table = int32Column(this.tableStart[keys.length]!).fill(NO_WRITER);
    for (let m = 0; m < length; m++) {
      if (kind[m] !== APPEND) continue;
      const slot = this.slotOf(key[m]!, value[m]!);
      const other = this.table[slot]!;
      if (other === NO_WRITER || (isAborted(other) && !isAborted(m))) this.table[slot] = m;
      else if (!isAborted(m) && !this.ambiguous.has(key[m]!)) this.ambiguous.set(key[m]!, [other, m]);
    }
  }

  /** Returns the micro-op that appended the element with this id, or NO_WRITER. */
  find(key: number, element: number): number {
    if (element < 0 || this.tableStart[key] === this.tableStart[key + 1]) return NO_WRITER;
    return this.table[this.slotOf(key, element)]!;
  }

  /** Returns the element's slot, or the free slot where it belongs. The table is never full. */
  private slotOf(key: number, element: number): number {
    const start = this.tableStart[key]!;
    const mask = this.tableStart[key + 1]! - start - 1;
    for (let probe = Math.imul(element, 0x9e3779b1) >>> 7; ; probe++) {
      const slot = start + (probe & mask);
      const occupant = this.table[slot]!;
      if (occupant === NO_WRITER || this.value[occupant] === element) return slot;
    }
  }
}
