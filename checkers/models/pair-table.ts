/** The result of looking up a missing pair. */
export const ABSENT = -2;

const cachedMax = 2_000_000;

/**
 * An open-addressing hash map from pairs of 32-bit integers to integers of at least -1. It does not support deletion.
 */
export class PairTable {
  private entries = new Int32Array(32 * 3);
  private mask = 31;
  private count = 0;

  /** Returns the pair's value, or ABSENT. */
  get(a: number, b: number): number {
    const entry = this.offsetOf(a, b);
    return this.entries[entry + 2]! + ABSENT;
  }

  set(a: number, b: number, value: number): void {
    const entry = this.offsetOf(a, b);
    if (this.entries[entry + 2] === 0) this.count++;
    this.entries[entry] = a;
    this.entries[entry + 1] = b;
    this.entries[entry + 2] = value - ABSENT;
    if (this.count * 2 > this.mask) this.grow();
  }

  /** Like `set`, for a table that is only a cache. Forgets all pairs rather than growing beyond 50 MB. */
  cache(a: number, b: number, value: number): void {
    if (this.count >= cachedMax) {
      this.entries.fill(0);
      this.count = 0;
    }
    this.set(a, b, value);
  }

  /** Returns the offset of the pair's entry, or of the free entry for it. A free entry has 0 as its third integer. */
  private offsetOf(a: number, b: number): number {
    const { entries, mask } = this;
    let hash = Math.imul(a, 0x9e3779b1) ^ Math.imul(b, 0x85ebca6b);
    hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
    let index = (hash ^ (hash >>> 13)) & mask;
    for (;;) {
      const entry = index * 3;
      if (entries[entry + 2] === 0 || (entries[entry] === a && entries[entry + 1] === b)) return entry;
      index = (index + 1) & mask;
    }
  }

  private grow(): void {
    const { entries } = this;
    this.mask = this.mask * 2 + 1;
    this.entries = new Int32Array((this.mask + 1) * 3);
    for (let from = 0; from < entries.length; from += 3) {
      if (entries[from + 2] === 0) continue;
      this.entries.set(entries.subarray(from, from + 3), this.offsetOf(entries[from]!, entries[from + 1]!));
    }
  }
}
