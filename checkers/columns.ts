/**
 * Allocates columns. The engine collects garbage after every 64 MB of new typed arrays, at a cost proportional to the
 * whole heap. For a million transactions that means three collections, which take longer than the check itself. Shared
 * memory does not count toward that limit but is still freed by the next collection, so large columns use it.
 */

/** Smaller columns are ordinary typed arrays, because small histories allocate many of them. */
const largeBytes = 1 << 20;

/** Allocates a zero-filled column. */
export const int32Column = (length: number): Int32Array =>
  4 * length < largeBytes ? new Int32Array(length) : new Int32Array(new SharedArrayBuffer(4 * length));

/** Allocates a zero-filled column. */
export const uint8Column = (length: number): Uint8Array =>
  length < largeBytes ? new Uint8Array(length) : new Uint8Array(new SharedArrayBuffer(length));

/** The numbers below `length` in groups. Those of group g are members[start[g]] to members[start[g + 1] - 1], ascending. */
export class Groups {
  readonly start: Int32Array;
  readonly members: Int32Array;

  /** Takes linear time. A number whose group is negative is omitted. */
  constructor(groups: number, length: number, groupOf: (member: number) => number) {
    const start = int32Column(groups + 1);
    for (let i = 0; i < length; i++) {
      const group = groupOf(i);
      if (group >= 0) start[group + 1]!++;
    }
    for (let group = 0; group < groups; group++) start[group + 1]! += start[group]!;
    const members = int32Column(start[groups]!);
    const nextFree = start.slice();
    for (let i = 0; i < length; i++) {
      const group = groupOf(i);
      if (group >= 0) members[nextFree[group]!++] = i;
    }
    this.start = start;
    this.members = members;
  }

  of(group: number): Int32Array {
    return this.members.subarray(this.start[group]!, this.start[group + 1]!);
  }
}

/** Groups the indexes of a column by their values, which must be below `groups`. */
export const groupsBy = (column: ArrayLike<number>, groups: number): Groups =>
  new Groups(groups, column.length, (i) => column[i]!);

/** Returns a function that builds the groups on its first call. */
export function lazyGroups(groups: number, length: number, groupOf: (member: number) => number): () => Groups {
  let cached: Groups | undefined;
  return () => (cached ??= new Groups(groups, length, groupOf));
}
