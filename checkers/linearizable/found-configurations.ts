/** The deduplicated set of configurations that the search reaches while processing one return. */
import { copiedInto } from '../../history/typed-arrays.ts';
import { ConfigurationList } from './configurations.ts';
import type { Dominance } from './dominance.ts';

/** The configuration was produced by an overwrite that nothing has read yet. */
export const UNREAD = 1;
/** The configuration survives the return, provided that the returning call is settled. */
export const SURVIVES = 2;

/** The number of comparisons that cost as much as exploring one configuration. */
const comparedPerConfiguration = 32;

export class FoundConfigurations extends ConfigurationList {
  /** Each configuration's UNREAD and SURVIVES flags. */
  flags = new Uint8Array(1 << 5);
  /** The cost of the comparisons so far, in configurations. */
  comparisonCost = 0;

  // An open-addressing hash table. An entry is valid only if its stamp equals `epoch`.
  private table = new Int32Array(1 << 6);
  private stamps = new Int32Array(1 << 6);
  private mask = (1 << 6) - 1;
  private epoch = 0;

  /** Empties the set and sizes the table for the expected number of configurations. */
  clear(expected: number): void {
    this.count = 0;
    let size = 64;
    while (size < expected * 4) size *= 2;
    this.resize(size);
  }

  /** Adds the configuration stored just past the end of the list, unless an existing one dominates it. */
  admit(flags: number, dominance: Dominance): boolean {
    const entry = this.freeEntryFor(this.count * this.layout.stride, flags, dominance);
    if (entry < 0) return false;
    if (this.flags.length <= this.count) this.flags = copiedInto(this.flags, new Uint8Array(this.flags.length * 2));
    this.flags[this.count] = flags;
    this.stamps[entry] = this.epoch;
    this.table[entry] = this.count++;
    if (this.count * 2 > this.mask) this.grow();
    return true;
  }

  /** Returns a free table entry for the configuration at `base`, or -1 if an existing one dominates it. */
  freeEntryFor(base: number, flags: number, dominance: Dominance): number {
    const { data, table, stamps, mask, epoch } = this;
    const { stateOffset, stride } = this.layout;
    let entry = this.hashAt(base) & mask;
    let compared = 0;
    while (stamps[entry] === epoch) {
      // Configurations that differ only in usage share a hash, so long probes are charged to the budget.
      if (++compared === comparedPerConfiguration) {
        compared = 0;
        this.comparisonCost++;
      }
      const index = table[entry]!;
      const other = index * stride;
      let i = 0;
      while (i <= stateOffset && data[other + i] === data[base + i]) i++;
      if (i > stateOffset && dominance.usesNoMore(data[other + i]!, data[base + i]!)) {
        this.flags[index] = this.flags[index]! | (flags & SURVIVES);
        return -1;
      }
      entry = (entry + 1) & mask;
    }
    return entry;
  }

  private hashAt(base: number): number {
    const { data } = this;
    let hash = 0;
    for (let i = 0, { stateOffset } = this.layout; i <= stateOffset; i++) {
      hash = Math.imul(hash ^ data[base + i]!, 0x9e3779b1) ^ (hash >>> 15);
    }
    return hash ^ (hash >>> 16);
  }

  private grow(): void {
    this.resize((this.mask + 1) * 2);
    const { table, stamps, mask, epoch } = this;
    const { stride } = this.layout;
    for (let index = 0; index < this.count; index++) {
      let entry = this.hashAt(index * stride) & mask;
      while (stamps[entry] === epoch) entry = (entry + 1) & mask;
      stamps[entry] = epoch;
      table[entry] = index;
    }
  }

  private resize(size: number): void {
    if (this.table.length < size) {
      this.table = new Int32Array(size);
      this.stamps = new Int32Array(size);
      this.epoch = 0;
    }
    this.mask = size - 1;
    this.epoch++;
  }
}
