/** An array of counters with range updates and a query for counters that have reached zero. */

/** An offset larger than any count. Adding it hides a counter from `takeLastZero`. */
const HIDDEN = 1 << 29;

/**
 * A minimum segment tree with non-propagating range additions. Construction is O(n), and each operation is O(log n).
 */
export class Counts {
  private readonly leaves: number;
  /** The minimum count in each node's subtree, excluding additions at its ancestors. */
  private readonly minimum: Int32Array;
  /** The amount added to each node's whole subtree. */
  private readonly added: Int32Array;

  /** `visible` says whether the counters start out visible to `takeLastZero`. */
  constructor(counts: Int32Array, visible: boolean) {
    let leaves = 1;
    while (leaves < counts.length) leaves *= 2;
    this.leaves = leaves;
    this.minimum = new Int32Array(2 * leaves).fill(HIDDEN);
    this.added = new Int32Array(leaves);
    this.minimum.set(visible ? counts : counts.map((count) => count + HIDDEN), leaves);
    for (let node = leaves - 1; node > 0; node--) this.minimum[node] = this.minimumOfChildren(node);
  }

  /** Adds `amount` to the counters in [from, to). */
  add(from: number, to: number, amount: number): void {
    if (from >= to) return;
    let left = from + this.leaves;
    let right = to + this.leaves;
    for (; left < right; left >>= 1, right >>= 1) {
      if ((left & 1) === 1) this.addToSubtree(left++, amount);
      if ((right & 1) === 1) this.addToSubtree(--right, amount);
    }
    this.update(from + this.leaves);
    this.update(to - 1 + this.leaves);
  }

  /** Hides the last visible counter that is at most zero, and returns its index. Returns -1 if there is none. */
  takeLastZero(): number {
    if (this.minimum[1]! > 0) return -1;
    let node = 1;
    for (let addedAbove = 0; node < this.leaves; ) {
      addedAbove += this.added[node]!;
      node = 2 * node + (this.minimum[2 * node + 1]! + addedAbove <= 0 ? 1 : 0);
    }
    const index = node - this.leaves;
    this.add(index, index + 1, HIDDEN);
    return index;
  }

  /** Makes a hidden counter visible. */
  reveal(index: number): void {
    this.add(index, index + 1, -HIDDEN);
  }

  private addToSubtree(node: number, amount: number): void {
    this.minimum[node]! += amount;
    if (node < this.leaves) this.added[node]! += amount;
  }

  private update(leaf: number): void {
    for (let node = leaf >> 1; node > 0; node >>= 1)
      this.minimum[node] = this.minimumOfChildren(node) + this.added[node]!;
  }

  private minimumOfChildren(node: number): number {
    return Math.min(this.minimum[2 * node]!, this.minimum[2 * node + 1]!);
  }
}
