/** Binary search. */

/** Returns the first index in [low, high) that satisfies `predicate`, or `high`. All later indexes must satisfy it too. */
export function firstWhere(low: number, high: number, predicate: (index: number) => boolean): number {
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (predicate(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/**
 * Returns the last index in [low, high) whose value is at most `limit`, or `low - 1`. The values must be ascending.
 * Inner loops use this instead of `firstWhere`, because it calls no function.
 */
export function lastUpTo(values: ArrayLike<number>, limit: number, low = 0, high = values.length): number {
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (values[middle]! <= limit) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}
