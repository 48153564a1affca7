/** How many runs it takes to find a mistake: the median of several searches, one after the other. */
import type { Results } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { brokenInvariant, visibleViolation } from './findings.ts';

export interface Searches {
  /** For each search that found something, its runs, the last one included. */
  readonly runs: readonly number[];
  /** Runs since then, which found nothing. */
  readonly openRuns: number;
}

const simulatedSeconds = 30;
const searchesMax = 5;
const runsMax = 40;
/** How many run at once: some may run in vain. */
const batch = 8;

/** Seeds 1, 2, … one after the other, until enough searches have ended or enough runs were made. */
export async function searchAgain(
  spec: TestSpec,
  run: (spec: TestSpec) => Promise<Results | undefined>,
): Promise<Searches> {
  const runs: number[] = [];
  let openRuns = 0;
  for (let seed = 1; seed <= runsMax && runs.length < searchesMax; seed += batch) {
    const seeds = Array.from({ length: batch }, (_, i) => ({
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

/**
 * `3`; `> 12` where the search in the middle had not ended after 12 runs. The search that has not ended counts as one.
 */
export function medianText({ runs, openRuns }: Searches): string {
  const ended = runs.map((count) => ({ count, open: false }));
  const all = [...ended, ...(openRuns > 0 ? [{ count: openRuns, open: true }] : [])];
  const middle = all.toSorted((a, b) => a.count - b.count)[all.length >> 1];
  if (middle === undefined) return '';
  return middle.open ? `> ${middle.count}` : `${middle.count}`;
}
