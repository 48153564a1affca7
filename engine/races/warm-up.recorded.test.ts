import { fileURLToPath } from 'node:url';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { Trials } from '../../explore/races/trials.ts';
import { defineScenario, defineTarget, races } from '../../index.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { dependOn, useRecordedTrials } from './testing/recorded-races.ts';

const fixture = (name) => fileURLToPath(new URL(`testing/lazy/${name}`, import.meta.url));

useRecordedTrials({ fixtures: [fixture('.')], alwaysLive: ['is warmed up, except for its first request'] });

const workload = defineScenario('steps', async ({ url }) => {
  for (const path of ['/notes', '/visits']) await fetch(url('app', path), { method: 'POST' });
});

/** Expects the lost update, and returns whether the warm-up was accepted and the tables that the first run has read. */
async function search(MEMORY) {
  dependOn(MEMORY);
  const BUNDLE = `${folderWith({ 'bundle.cjs': `// ${'x'.repeat(5e6)}` })}/bundle.cjs`;
  const target = defineTarget({
    name: 'lazy',
    databases: { db: { kind: 'postgres', schema: fixture('schema.sql') } },
    clientPorts: [3000],
    plan: ({ urls }) => ({
      command: ['node', fixture('server.mjs')],
      environment: { DATABASE_URL: urls.db, BUNDLE, MEMORY },
    }),
  });
  const { tryWarmUp } = Trials.prototype;
  const accepts = vi.fn();
  vi.spyOn(Trials.prototype, 'tryWarmUp').mockImplementation(function (replays, original) {
    return tryWarmUp.call(this, replays, accepts.mockImplementation(original));
  });
  const perform = vi.spyOn(Trials.prototype, 'perform');
  onTestFinished(() => vi.restoreAllMocks());
  const { findings } = await races({ target, workload, seed: 1, stages: 1, store: folderWith({}), report: false });
  expect(findings).toMatchObject([{ form: 'twice', places: ['visits.total'] }]);
  const first = await perform.mock.results[perform.mock.calls.findIndex(([{ name }]) => name === 'POST /notes')].value;
  return { isWarm: accepts.mock.results[0].value, firstReads: first.statements.flatMap(({ reads }) => reads) };
}

describe('an application that loads lazily', () => {
  test('is warmed up, except for its first request', async () => {
    expect(await search('')).toEqual({ isWarm: true, firstReads: expect.arrayContaining(['pg_class']) });
  });

  test.each(['cache', 'counter'])('stays cold if the test changes a %s in its memory', async (memory) => {
    expect(await search(memory)).toMatchObject({ isWarm: false });
  });

  test('keeps its finding if the warm-up uses up a rate limit', async () => {
    expect(await search('limit')).toMatchObject({ isWarm: true });
  });
});
