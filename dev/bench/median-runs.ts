/** Measures the number of runs needed to find a bug, as the median of several consecutive searches. */
import type { Results } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { brokenInvariant, visibleViolation } from './findings.ts';

export interface Searches {
  /** The length of each successful search, including the run that found the bug. */
  readonly runs: readonly number[];
  /** The length of the final, unfinished search. */
  readonly openRuns: number;
}

const simulatedSeconds = 30;
const searchesMax = 5;
const runsMax = 40;
/** The number of concurrent runs. Results after the last search ends are discarded. */
const batchSize = 8;

/** Runs seeds from 1 until `searchesMax` searches have succeeded or `runsMax` runs are done. */
export async function repeatSearch(
  spec: TestSpec,
  run: (spec: TestSpec) => Promise<Results | undefined>,
): Promise<Searches> {
  const runs: number[] = [];
  let openRuns = 0;
  for (let seed = 1; seed <= runsMax && runs.length < searchesMax; seed += batchSize) {
    const seeds = Array.from({ length: batchSize }, (_, i) => ({
      ...spec,
      timeLimitMs: simulatedSeconds * 1000,
      seed: seed + i,
    }));
    for (const results of await Promise.all(seeds.map(run))) {
      if (runs.length === searchesMax) break;
      openRuns++;
      if (results === undefined || (brokenInvariant(results) ?? visibleViolation(results)) === undefined) continue;
      runs.push(openRuns);
      openRuns = 0;
    }
  }
  return { runs, openRuns: runs.length === searchesMax ? 0 : openRuns };
}

/** Formats the median, such as `3`. An unfinished search also counts, and is shown as a lower bound, such as `> 12`. */
export function medianText({ runs, openRuns }: Searches): string {
  const finishedSearches = runs.map((count) => ({ count, open: false }));
  const all = [...finishedSearches, ...(openRuns > 0 ? [{ count: openRuns, open: true }] : [])];
  const middle = all.toSorted((a, b) => a.count - b.count)[all.length >> 1];
  if (middle === undefined) return '';
  return middle.open ? `> ${middle.count}` : `${middle.count}`;
}
