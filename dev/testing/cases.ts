/**
 * Controls the number and the seed of generated test cases. By default there are few, with a fixed seed, so that a
 * commit fails only because of its own changes. FTEST_NUM_RUNS selects more cases from a new seed. FTEST_SEED=N repeats
 * the cases of a failure.
 */
import { randomInt } from 'node:crypto';
import fc from 'fast-check';
import { chooseSample, currentSample, describeCase } from './samples.js';

/** Tests divide this by up to 4 without rounding, and fast-check never ends a fractional number of runs. */
const defaultRuns = 120;
const { FTEST_NUM_RUNS, FTEST_SEED } = process.env;

/** The number of cases per property. Expensive properties use a fraction of it. */
export const numRuns = Number(FTEST_NUM_RUNS ?? defaultRuns);

/** The number of cases for a property that must also reach rare outcomes. */
export const manyRuns = Math.max(300, numRuns);

const firstSeed = Number(FTEST_SEED ?? (FTEST_NUM_RUNS === undefined ? 1 : randomInt(2 ** 31)));

/** Returns seeds for simulated runs. Their number scales with FTEST_NUM_RUNS. */
export function seeds(byDefault: number): readonly number[] {
  return Array.from({ length: Math.ceil((byDefault * numRuns) / defaultRuns) }, (_, i) => firstSeed + i);
}

/** Returns an evenly spaced sample of the items, and prints it. It rotates by commit, and its size scales with FTEST_NUM_RUNS. */
export function sampled<Item>(items: readonly Item[], byDefault: number): readonly Item[] {
  const indexes = chooseSample(items.length, (byDefault * numRuns) / defaultRuns, currentSample());
  if (indexes.length < items.length) {
    const names = indexes.map((index) => describeCase(items[index], index)).join('; ');
    console.log(`FTEST_SAMPLE=${currentSample()} selects ${indexes.length} of ${items.length} cases: ${names}`);
  }
  return indexes.map((index) => items[index] as Item);
}

/** Returns the size of a large case, which is `full` only in `npm run fuzz`. */
export const sized = (byDefault: number, full: number): number => (FTEST_NUM_RUNS === undefined ? byDefault : full);

// A property's own settings override these.
fc.configureGlobal({ numRuns, seed: firstSeed });

/** Whether to run the slow tests that CI skips. */
export const isThorough = FTEST_NUM_RUNS !== undefined;
