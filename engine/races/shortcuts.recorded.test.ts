import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Trials } from '../../explore/races/trials.ts';
import { defineScenario, defineTarget, races } from '../../index.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { dependOn, useRecordedTrials } from './testing/recorded-races.ts';

const fixture = (name) => fileURLToPath(new URL(`testing/restarts/${name}`, import.meta.url));

useRecordedTrials({
  fixtures: [fixture('.')],
  alwaysLive: [
    'only a start that leaves a file needs a real restart: plain',
    'only a start that leaves a file needs a real restart: marker',
  ],
});

async function search(paths, START) {
  dependOn(paths, START);
  const workload = defineScenario('steps', async ({ url }) => {
    for (const path of paths) await fetch(url('app', path), { method: 'POST' });
  });
  const BUNDLE = `${folderWith({ 'bundle.cjs': `// ${'x'.repeat(5e6)}` })}/bundle.cjs`;
  const target = defineTarget({
    name: 'restarts',
    databases: { db: { kind: 'postgres', schema: fixture('schema.sql') } },
    clientPorts: [3000],
    plan: ({ urls }) => ({
      command: ['node', fixture('server.mjs')],
      environment: { DATABASE_URL: urls.db, BUNDLE, START },
    }),
  });
  const perform = vi.spyOn(Trials.prototype, 'perform');
  onTestFinished(() => perform.mockRestore());
  const { findings, pairs } = await races({
    target,
    workload,
    seed: 1,
    stages: 1,
    store: folderWith({}),
    report: false,
  });
  return { findings, pairs, perform };
}

test('a search of a large application saves restarts and orders, and loses no finding', async () => {
  const { findings, pairs, perform } = await search(['/teams', '/imports', '/orders', '/visits', '/notes'], 'orders');
  expect(findings.map(({ form, requests, symptom }) => `${form} ${requests} ${symptom}`)).toEqual([
    'crash POST /teams half-done',
    'crash POST /imports half-done',
    'crash POST /orders half-done',
  ]);
  expect(findings.map(({ order }) => order.copies)).toEqual([1, 1, 1]);
  for (const { steps } of findings)
    expect(steps.find(({ kind }) => kind === 'statement').source).toMatch(/server\.mjs:\d+$/);
  const spareIn = (route, wanted) =>
    perform.mock.calls.find(
      ([{ name, script }, boot]) => name === route && script.type === 'crash' && boot === wanted,
    )[0].spareRole;
  expect([spareIn('POST /teams', 'main'), spareIn('POST /teams', 'confirming')]).toEqual(['app', undefined]);
  expect(spareIn('POST /orders', 'main')).toBeUndefined();
  // The spare shows a difference that a restart does not, so the crash is repeated without it.
  const ofNotes = perform.mock.calls.filter(([{ name, script }]) => name === 'POST /notes' && script.type === 'crash');
  expect(ofNotes.map(([{ spareRole }, boot]) => `${boot} ${spareRole ? 'spare' : 'restart'}`)).toEqual([
    'main spare',
    'confirming restart',
    'main restart',
  ]);
  expect(pairs.find(({ form, requests }) => form === 'crash' && requests[0] === 'POST /notes').status).toBe('passed');
  // The second request waits for the same lock whether the first is held at its UPDATE or at its COMMIT.
  expect(pairs.find(({ requests }) => requests[0] === 'POST /visits')).toMatchObject({ status: 'passed', orders: 1 });
});

test.each([
  ['plain', 'passed', false],
  ['marker', 'finding', true],
])('only a start that leaves a file needs a real restart: %s', async (start, status, restarts) => {
  const { pairs, perform } = await search(['/orders', '/orders', '/orders'], start);
  expect(pairs.find(({ form }) => form === 'crash').status).toBe(status);
  expect(perform.mock.calls.some(([{ spareRole }]) => spareRole === 'app')).toBe(true);
  expect(perform.mock.calls.some(([{ script }]) => script.type === 'restart')).toBe(restarts);
});
