/** A set of integers with a successor query. */

/** A hierarchical bitset in which each bit summarizes 32 bits of the level below. Operations are O(log32 n). */
export class SuccessorSet {
  private readonly levels: Int32Array[] = [];

  /** Creates an empty set for integers less than `size`. */
  constructor(size: number) {
    for (let words = size; ; ) {
      words = (words + 31) >>> 5;
      this.levels.push(new Int32Array(words));
      if (words <= 1) break;
    }
  }

  add(number: number): void {
    for (const level of this.levels) {
      level[number >>> 5]! |= 1 << (number & 31);
      number >>>= 5;
    }
  }

  delete(number: number): void {
    for (const level of this.levels) {
      level[number >>> 5]! &= ~(1 << (number & 31));
      if (level[number >>> 5] !== 0) return;
      number >>>= 5;
    }
  }

  /** Returns the smallest member that is at least `number`, or `fallback`. */
  firstFrom(number: number, fallback: number): number {
    for (let height = 0; height < this.levels.length; height++) {
      const level = this.levels[height]!;
      const word = number >>> 5;
      const rest = word < level.length ? level[word]! & (-1 << (number & 31)) : 0;
      if (rest !== 0) return this.firstBelow(height, word * 32 + lowestBit(rest));
      number = word + 1;
    }
    return fallback;
  }

  private firstBelow(height: number, number: number): number {
    for (let level = height - 1; level >= 0; level--) number = number * 32 + lowestBit(this.levels[level]![number]!);
    return number;
  }
}

const lowestBit = (word: number): number => 31 - Math.clz32(word & -word);
