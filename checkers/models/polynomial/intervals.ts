/** A set of intervals that supports stabbing queries with removal. */
import { groupsBy } from '../../columns.ts';

/** A segment tree of interval ends, ordered by start. Construction is O(n), and each query is O(log n). */
export class Intervals {
  private readonly leaves: number;
  /** The intervals, sorted by start. */
  private readonly order: Int32Array;
  /** `begun[p + 1]` is the number of intervals that start at or before the point p. */
  private readonly startedBy: Int32Array;
  /** The greatest end in each node's subtree, or -1 if the subtree is empty. */
  private readonly maxEnd: Int32Array;

  /** Interval i is [from[i], to[i]). All points are less than `points`. */
  constructor(from: Int32Array, to: Int32Array, points: number) {
    const count = from.length;
    ({ start: this.startedBy, members: this.order } = groupsBy(from, points));
    let leaves = 1;
    while (leaves < count) leaves *= 2;
    this.leaves = leaves;
    this.maxEnd = new Int32Array(2 * leaves).fill(-1);
    this.order.forEach((interval, index) => {
      this.maxEnd[leaves + index] = to[interval]!;
    });
    for (let node = leaves - 1; node > 0; node--) this.maxEnd[node] = this.maxEndOfChildren(node);
  }

  /** Removes and returns an interval that contains the point, or returns -1. */
  takeAt(point: number): number {
    // Find the first interval that ends after the point, and check that it starts at or before it.
    const leaf = this.firstEndingAfter(point);
    if (leaf < 0 || leaf - this.leaves >= this.startedBy[point + 1]!) return -1;
    this.maxEnd[leaf] = -1;
    for (let node = leaf >> 1; node > 0; node >>= 1) this.maxEnd[node] = this.maxEndOfChildren(node);
    return this.order[leaf - this.leaves]!;
  }

  private firstEndingAfter(point: number): number {
    if (this.maxEnd[1]! <= point) return -1;
    let node = 1;
    while (node < this.leaves) node = 2 * node + (this.maxEnd[2 * node]! > point ? 0 : 1);
    return node;
  }

  private maxEndOfChildren(node: number): number {
    return Math.max(this.maxEnd[2 * node]!, this.maxEnd[2 * node + 1]!);
  }
}
