/**
 * How many generated cases each test tries, and from which seed. By default few, and the same each time, so that a
 * commit fails for what it changed. `npm run fuzz` sets FTEST_NUM_RUNS: more of them, from a fresh seed. FTEST_SEED=N,
 * the seed that a failure names, tries those cases again.
 */
import { randomInt } from 'node:crypto';
import fc from 'fast-check';

const usualRuns = 300;
const { FTEST_NUM_RUNS, FTEST_SEED } = process.env;

/** Cases of a property. One whose cases are dear takes a part of them. */
export const numRuns = Number(FTEST_NUM_RUNS ?? usualRuns);

const firstSeed = Number(FTEST_SEED ?? (FTEST_NUM_RUNS === undefined ? 1 : randomInt(2 ** 31)));

/** Seeds of simulated runs: `usual` by default, and as many times more as properties have more cases. */
export function seeds(usual: number): readonly number[] {
  return Array.from({ length: Math.ceil((usual * numRuns) / usualRuns) }, (_, i) => firstSeed + i);
}

/** `usual` of these, spread evenly; all of them where properties have as many times more cases. */
export function sampled<Item>(items: readonly Item[], usual: number): readonly Item[] {
  const stride = Math.max(1, Math.floor((items.length * usualRuns) / (usual * numRuns)));
  return items.filter((_, i) => i % stride === 0);
}

/** How large a large case is: `usual` by default, `full` in `npm run fuzz`. */
export const sized = (usual: number, full: number): number => (FTEST_NUM_RUNS === undefined ? usual : full);

// What a property says itself comes first.
fc.configureGlobal({ numRuns, seed: firstSeed });

/** Whether there is time for tests that take long, and rarely fail where the others pass: not on each commit. */
export const isThorough = FTEST_NUM_RUNS !== undefined;
