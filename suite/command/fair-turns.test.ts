import { expect, test } from 'vitest';
import { abortedOutcome } from '../model/test-run.ts';
import { TestSearch } from '../search/test-search.ts';
import { FairTurns } from './fair-turns.ts';

/** Each test's name starts with its ending. The time is over after `runsMax` runs. */
async function searchesAfter(names, runsMax) {
  const closed = new AbortController();
  let runs = 0;
  const run = async ({ test }) => {
    if (++runs === runsMax) closed.abort();
    return { ...abortedOutcome(''), ending: test.name.split(' ')[0] };
  };
  const turns = new FairTurns({ width: 1, run }, closed.signal, new AbortController().signal);
  const settings = { seed: 1, dayMs: 0, delayMsMax: 32, runsMax: 100, batchMax: 8 };
  const searches = names.map((name) => new TestSearch({ program: '.', name }, settings, turns.open()));
  await Promise.all(searches.map((search) => search.search()));
  return searches;
}

const passing = Array.from({ length: 30 }, (_, index) => `passed ${index}`);

test('a test that fails or skips itself has a result before the other tests have had their first run', async () => {
  const [failed, skipped] = await searchesAfter(['failed', 'skipped', ...passing], 12);
  expect([failed.all, skipped.skip?.ending]).toEqual([{ runs: 3, failures: 3 }, 'skipped']);
});

test('a failure counts even if the time is over before its repetition, but a skip does not', async () => {
  expect((await searchesAfter(['failed'], 1))[0].all).toEqual({ runs: 1, failures: 1 });
  expect((await searchesAfter(['skipped'], 1))[0].skip).toBeUndefined();
});
