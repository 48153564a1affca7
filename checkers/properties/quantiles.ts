/** Nearest-rank quantiles, each of which is one of the samples. */
export interface Quantiles {
  readonly min: number;
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
}

/** Returns a nearest-rank percentile of a sorted list that is not empty. */
export const percentileOf = (sorted: Float64Array, percent: number): number =>
  sorted[Math.max(0, Math.ceil((sorted.length * percent) / 100) - 1)]!;

/** Returns undefined for an empty list. Takes O(n log n) time. */
export function quantilesOf(numbers: readonly number[]): Quantiles | undefined {
  if (numbers.length === 0) return undefined;
  const sorted = Float64Array.from(numbers).sort();
  const rank = (percent: number): number => percentileOf(sorted, percent);
  return { min: sorted[0]!, p50: rank(50), p95: rank(95), p99: rank(99), max: sorted[sorted.length - 1]! };
}
