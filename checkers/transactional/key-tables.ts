import { int32Column } from '../columns.ts';
import type { Transactions } from './transactions.ts';

const FREE = -1;

/**
 * One open-addressing hash table per key, stored contiguously because consecutive lookups usually share a key. A slot
 * holds an item's number, or -1 if it is free. Takes up to 16 bytes per item.
 */
export class KeyTables {
  readonly slots: Int32Array;
  private readonly start: Int32Array;
  private readonly values: Int32Array;

  /** Makes room for one item per micro-op that satisfies `needsRoom`. `values` holds each item's value id. */
  constructor({ microOps, keys }: Transactions, values: Int32Array, needsRoom: (microOp: number) => boolean) {
    const counts = int32Column(keys.length);
    for (let m = 0; m < microOps.length; m++) if (needsRoom(m)) counts[microOps.key[m]!]!++;
    this.start = int32Column(keys.length + 1);
    for (let k = 0; k < keys.length; k++) {
      this.start[k + 1] = this.start[k]! + (counts[k] === 0 ? 0 : 4 << (31 - Math.clz32(counts[k]!)));
    }
    this.slots = int32Column(this.start[keys.length]!).fill(FREE);
    this.values = values;
  }

  /** Returns the key's item with this value, or -1. */
  find(key: number, value: number): number {
    return value < 0 || this.start[key] === this.start[key + 1] ? FREE : this.slots[this.slotOf(key, value)]!;
  }

  /** Returns the slot of the key's item with this value, or the free slot where it belongs. A table is never full. */
  slotOf(key: number, value: number): number {
    const start = this.start[key]!;
    const mask = this.start[key + 1]! - start - 1;
    for (let probe = Math.imul(value, 0x9e3779b1) >>> 7; ; probe++) {
      const slot = start + (probe & mask);
      const occupant = this.slots[slot]!;
      if (occupant === FREE || this.values[occupant] === value) return slot;
    }
  }
}
