/**
 * Interned multisets of used crashed ops, counted by class. Equal multisets have the same id, and 0 is the empty one.
 */

/** The assumed upper bound on the number of classes, used to pack a usage and a class into one map key. */
const CLASSES_MAX = 2 ** 21;

export class Usages {
  /** Each usage as a flat list of class and count pairs, sorted by class. */
  private readonly lists: number[][] = [[]];
  private readonly totals: number[] = [0];
  private readonly successors = new Map<number, number>();
  private readonly byText = new Map<string, number>([['', 0]]);

  /** Returns the number of ops used across all classes. */
  total(usage: number): number {
    return this.totals[usage]!;
  }

  countOf(usage: number, classId: number): number {
    const list = this.lists[usage]!;
    for (let i = 0; i < list.length; i += 2) if (list[i] === classId) return list[i + 1]!;
    return 0;
  }

  /** Returns the usage with one more op of this class. */
  incremented(usage: number, classId: number): number {
    const key = usage * CLASSES_MAX + classId;
    const known = this.successors.get(key);
    if (known !== undefined) return known;
    const list = this.lists[usage]!.slice();
    let offset = 0;
    while (offset < list.length && list[offset]! < classId) offset += 2;
    if (list[offset] === classId) list[offset + 1]!++;
    else list.splice(offset, 0, classId, 1);
    const id = this.intern(list, this.totals[usage]! + 1);
    this.successors.set(key, id);
    return id;
  }

  /** Whether `one` is a sub-multiset of `other`. */
  isSubset(one: number, other: number): boolean {
    if (one === other || one === 0) return true;
    if (this.totals[one]! >= this.totals[other]!) return false;
    const subset = this.lists[one]!;
    const superset = this.lists[other]!;
    let offset = 0;
    for (let i = 0; i < subset.length; i += 2) {
      while (offset < superset.length && superset[offset]! < subset[i]!) offset += 2;
      if (offset >= superset.length || superset[offset] !== subset[i] || superset[offset + 1]! < subset[i + 1]!)
        return false;
    }
    return true;
  }

  /** Returns the intersection, which has the smaller count for each class. */
  intersection(one: number, other: number): number {
    if (one === other) return one;
    const list: number[] = [];
    let total = 0;
    const counts = this.lists[one]!;
    for (let i = 0; i < counts.length; i += 2) {
      const count = Math.min(counts[i + 1]!, this.countOf(other, counts[i]!));
      if (count === 0) continue;
      list.push(counts[i]!, count);
      total += count;
    }
    return this.intern(list, total);
  }

  get size(): number {
    return this.lists.length;
  }

  /** Returns the usage as a flat list of class and count pairs, sorted by class. */
  listOf(usage: number): readonly number[] {
    return this.lists[usage]!;
  }

  /** Interns a usage from another table after subtracting `base`, which it must contain. */
  adopt(list: readonly number[], base: readonly number[]): number {
    const rest: number[] = [];
    let total = 0;
    let offset = 0;
    for (let i = 0; i < list.length; i += 2) {
      const baseCount = base[offset] === list[i] ? base[offset + 1]! : 0;
      if (base[offset] === list[i]) offset += 2;
      const count = list[i + 1]! - baseCount;
      if (count === 0) continue;
      rest.push(list[i]!, count);
      total += count;
    }
    return this.intern(rest, total);
  }

  private intern(list: number[], total: number): number {
    const text = list.join();
    const known = this.byText.get(text);
    if (known !== undefined) return known;
    const id = this.lists.push(list) - 1;
    this.totals.push(total);
    this.byText.set(text, id);
    return id;
  }
}
