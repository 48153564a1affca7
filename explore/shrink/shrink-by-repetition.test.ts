import { expect, test } from 'vitest';
import { scheduledFaults } from '../../harness/schedule/scheduled-faults.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { randomStream } from '../../harness/support/random.ts';
import { candidatesOf, lacksTime, shrinkByRepetition } from './shrink-by-repetition.ts';

const specWith = (faults: readonly string[]) => ({
  ...defaultSpec('x', 'set', 1, 3),
  concurrency: 24,
  timeLimitMs: 30_000,
  schedule: { file: 'schedule.yaml', options: [], faults },
});

const mixed = specWith([
  'at 2 s isolate leader',
  'at 5 s heal',
  'at 8 s pause n1',
  'at 9 s kill n2 n3',
  'at 11 s resume all',
  'at 12 s start n2',
  'at 13 s start all',
  'at 17 s lose-unfsynced triggered on fsync:3',
  'at 19 s start all',
  'at 24 s kill n1',
  'at 27 s start all',
]);

/** Shrinks against a system that shows the violation with the given probability. */
async function shrunk(spec, chanceOf, { seed = 1, runsMax = 1000, mayRaiseLoad = true } = {}) {
  const random = randomStream(seed, 'hits');
  let runs = 0;
  const result = await shrinkByRepetition(
    spec,
    {
      hasTimeFor: (_, more) => runs + more <= runsMax,
      async repeat(each, wanted) {
        const count = Math.min(wanted, runsMax - runs);
        // Throws if an entry is malformed or lies beyond the time limit.
        scheduledFaults(each);
        runs += count;
        return Array.from({ length: count }, () =>
          random.below(100) < 100 * chanceOf(each) ? { spec: each } : undefined,
        );
      },
    },
    mayRaiseLoad,
  );
  return { ...result, runs };
}

const count = ({ schedule }, word: string) => schedule.faults.filter((text) => text.includes(word)).length;

test('keeps the needed fault with its inverse and trigger, and removes time and clients', async () => {
  const { spec, hit, hitRate, isSmallest } = await shrunk(mixed, (each) =>
    Number(count(each, 'lose-unfsynced') > 0 && each.concurrency >= 12),
  );
  expect(spec.schedule.faults).toEqual(['at 2 s lose-unfsynced triggered on fsync:3', 'at 4 s start all']);
  expect(spec).toMatchObject({ timeLimitMs: 6000, concurrency: 12 });
  expect({ hit, hitRate, isSmallest }).toEqual({ hit: { spec }, hitRate: { hits: 5, runs: 5 }, isSmallest: true });
});

test('removes all faults from a violation that needs none', async () => {
  const { spec } = await shrunk(mixed, ({ timeLimitMs }) => Number(timeLimitMs >= 8000));
  expect(spec).toMatchObject({ timeLimitMs: 8000, concurrency: 6, schedule: { faults: [] } });
});

test('keeps enough faults to reproduce in half of the runs, if each fault is one chance', async () => {
  const kills = specWith(
    [0, 1, 2, 3, 4, 5, 6, 7].flatMap((i) => [`at ${3 * i + 2} s kill n1`, `at ${3 * i + 3} s start all`]),
  );
  const chanceOf = (each) => 1 - 0.7 ** count(each, 'kill');
  const results = await Promise.all(Array.from({ length: 10 }, (_, seed) => shrunk(kills, chanceOf, { seed })));
  expect(results.filter(({ spec }) => chanceOf(spec) >= 0.5).length).toBeGreaterThanOrEqual(8);
  expect(results.filter(({ spec }) => count(spec, 'kill') <= 3).length).toBeGreaterThanOrEqual(6);
});

test('reserves time for the hit rate, and returns the original if the violation never recurs', async () => {
  const { spec, hit, hitRate, isSmallest, runs } = await shrunk(mixed, () => 0, { runsMax: 10 });
  expect({ spec, hit, hitRate, isSmallest }).toEqual({ spec: mixed, hitRate: { hits: 0, runs: 2 }, isSmallest: false });
  expect(runs).toBeLessThanOrEqual(10);
});

test('a schedule with explicit ops keeps its times and clients', () => {
  const spec = { ...mixed, schedule: { ...mixed.schedule, addedOps: ['at 20 s client 20 read'] } };
  for (const { spec: each } of candidatesOf(spec)) {
    expect(each).toMatchObject({ timeLimitMs: 30_000, concurrency: 24 });
    expect(mixed.schedule.faults).toEqual(expect.arrayContaining(each.schedule.faults));
  }
});

test('removes all faults from a rare violation within ten runs, by raising the load', async () => {
  const chanceOf = ({ rate }) => (rate >= 1000 ? 0.5 : 0.1);
  const results = await Promise.all(
    Array.from({ length: 20 }, (_, seed) => shrunk(mixed, chanceOf, { seed, runsMax: 10 })),
  );
  expect(results.filter(({ spec }) => spec.schedule.faults.length === 0).length).toBeGreaterThanOrEqual(16);
});

test('keeps the load if an overload could cause the violation', async () => {
  const chanceOf = (each) => Number(each.rate > mixed.rate || count(each, 'pause') > 0);
  const { spec } = await shrunk(mixed, chanceOf, { mayRaiseLoad: false });
  expect([spec.rate, count(spec, 'pause')]).toEqual([mixed.rate, 1]);
});

test('knows beforehand whether any smaller test fits', () => {
  const lacks = (ms) => lacksTime(mixed, { hasTimeFor: (spec, runs) => runs * spec.timeLimitMs <= ms }, true);
  expect([lacks(10_000), lacks(15_000)]).toEqual([true, false]);
});
