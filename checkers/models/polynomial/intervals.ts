/** A set of intervals that supports stabbing queries with removal. */
import { groupsBy } from '../../columns.ts';

/** A segment tree of interval ends, ordered by start. Construction is O(n), and each query is O(log n). */
export class Intervals {
  private readonly leaves: number;
  /** The intervals, sorted by start. */
  private readonly order: Int32Array;
  /** `begun[p + 1]` is the number of intervals that start at or before the point p. */
  private readonly begun: Int32Array;
  /** The greatest end in each node's subtree, or -1 if the subtree is empty. */
  private readonly greatest: Int32Array;

  /** Interval i is [from[i], to[i]). All points are less than `points`. */
  constructor(from: Int32Array, to: Int32Array, points: number) {
    const count = from.length;
    ({ start: this.begun, members: this.order } = groupsBy(from, points));
    let leaves = 1;
    while (leaves < count) leaves *= 2;
    this.leaves = leaves;
    this.greatest = new Int32Array(2 * leaves).fill(-1);
    this.order.forEach((interval, index) => {
      this.greatest[leaves + index] = to[interval]!;
    });
    for (let node = leaves - 1; node > 0; node--) this.greatest[node] = this.greatestOfChildren(node);
  }

  /** Removes and returns an interval that contains the point, or returns -1. */
  takeAt(point: number): number {
    // Find the first interval that ends after the point, and check that it starts at or before it.
    const leaf = this.firstEndingAfter(point);
    if (leaf < 0 || leaf - this.leaves >= this.begun[point + 1]!) return -1;
    this.greatest[leaf] = -1;
    for (let node = leaf >> 1; node > 0; node >>= 1) this.greatest[node] = this.greatestOfChildren(node);
    return this.order[leaf - this.leaves]!;
  }

  private firstEndingAfter(point: number): number {
    if (this.greatest[1]! <= point) return -1;
    let node = 1;
    while (node < this.leaves) node = 2 * node + (this.greatest[2 * node]! > point ? 0 : 1);
    return node;
  }

  private greatestOfChildren(node: number): number {
    return Math.max(this.greatest[2 * node]!, this.greatest[2 * node + 1]!);
  }
}
