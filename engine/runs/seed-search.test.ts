import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Validity } from '../../checkers/checker.ts';
import { inSeedOrder, type SeedRunner, searchSeeds, TimeBox } from './seed-search.ts';

const never = new AbortController().signal;

/** Creates runners that wait `turns` microtasks per seed, and record the seeds that they start in `begun`. */
function runners(
  count: number,
  verdicts: readonly Validity[],
  turns: readonly number[],
  begun: number[] = [],
): SeedRunner[] {
  return Array.from({ length: count }, () => async (seed: number) => {
    begun.push(seed);
    for (let turn = turns[seed % turns.length] as number; turn > 0; turn--) await Promise.resolve();
    return verdicts[seed] as Validity;
  });
}

const arbitrarySearch = fc.record({
  verdicts: fc.array(fc.constantFrom<Validity>(true, true, true, 'unknown', false), { minLength: 1, maxLength: 40 }),
  turns: fc.array(fc.nat(30), { minLength: 1, maxLength: 7 }),
  keepGoing: fc.boolean(),
});

describe('a search over seeds', () => {
  test('gives the same result regardless of the number and speed of runners', async () => {
    await fc.assert(
      fc.asyncProperty(
        arbitrarySearch,
        fc.integer({ min: 2, max: 9 }),
        async ({ verdicts, turns, keepGoing }, count) => {
          const search = { first: 0, runs: verdicts.length, keepGoing, signal: never };
          const alone = await searchSeeds({ ...search, runners: runners(1, verdicts, [0]) });
          const seen: number[] = [];
          const see = inSeedOrder<{ valid: Validity }>(search, (seed) => seen.push(seed));
          const seeing = runners(count, verdicts, turns).map(
            (run): SeedRunner =>
              async (seed) => {
                const valid = await run(seed);
                see(seed, { valid });
                return valid;
              },
          );
          expect(await searchSeeds({ ...search, runners: seeing })).toEqual(alone);
          expect(seen).toEqual(verdicts.slice(0, alone.runs).map((_, seed) => seed));
        },
      ),
    );
  });

  test('stops at the first failure, which is the lowest failing seed', async () => {
    const verdicts: Validity[] = [true, 'unknown', true, false, true, false, true, true];
    const begun: number[] = [];
    const outcome = await searchSeeds({
      first: 0,
      runs: verdicts.length,
      keepGoing: false,
      runners: runners(3, verdicts, [9, 1, 1, 20, 1, 1], begun),
      signal: never,
    });
    expect(outcome).toEqual({ runs: 4, failed: 1, unknownSeeds: [1], firstFailure: 3, interrupted: false });
    expect(begun).not.toContain(7);
  });

  test('continues after a failure with keepGoing', async () => {
    const verdicts: Validity[] = [true, false, 'unknown', false];
    const search = { first: 0, runs: 4, keepGoing: true, runners: runners(2, verdicts, [1]), signal: never };
    expect(await searchSeeds(search)).toEqual({
      runs: 4,
      failed: 2,
      unknownSeeds: [2],
      firstFailure: 1,
      interrupted: false,
    });
  });

  test('starts no seed after an interrupt, and reports the interrupt', async () => {
    const controller = new AbortController();
    const outcome = await searchSeeds({
      first: 0,
      runs: 10,
      keepGoing: false,
      runners: [
        async (seed) => {
          if (seed === 2) controller.abort();
          return true;
        },
      ],
      signal: controller.signal,
    });
    expect(outcome).toEqual({ runs: 3, failed: 0, unknownSeeds: [], firstFailure: null, interrupted: true });
  });

  test('stops when time runs out, without reporting an interrupt', async () => {
    const verdicts = Array<Validity>(10).fill(true);
    const begun: number[] = [];
    const hasTime = (): boolean => begun.length < 4;
    const search = { first: 0, runs: 10, keepGoing: false, runners: runners(2, verdicts, [3, 1], begun), hasTime };
    expect(await searchSeeds({ ...search, signal: never })).toMatchObject({ runs: 4, interrupted: false });
  });

  test("rethrows a runner's error and starts no further seeds", async () => {
    const begun: number[] = [];
    const failing: SeedRunner = async (seed) => {
      begun.push(seed);
      throw new Error(`seed ${seed}`);
    };
    const search = {
      first: 0,
      runs: 9,
      keepGoing: true,
      runners: [failing, ...runners(1, Array<Validity>(9).fill(true), [0], begun)],
      signal: never,
    };
    await expect(searchSeeds(search)).rejects.toThrow('seed 0');
    expect(begun.length).toBeLessThan(4);
  });
});

test('does not start a run if the previous duration predicts that it would overrun', async () => {
  let now = 1000;
  const box = new TimeBox(100, () => now);
  const ends: number[] = [];
  while (box.hasTime()) {
    await box.run(async () => {
      now += 30;
    });
    ends.push(now);
  }
  expect(ends).toEqual([1030, 1060, 1090]);
});

test('always allows one run', async () => {
  let now = 0;
  const box = new TimeBox(1, () => now);
  now = 5;
  expect(box.hasTime()).toBe(true);
  await box.run(async () => {});
  expect(box.hasTime()).toBe(false);
});
