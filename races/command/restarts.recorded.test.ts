import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { defineScenario, defineTarget, races } from '../../index.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { useRecordedTrials } from './testing/recorded-races.ts';

const fixture = (name) => fileURLToPath(new URL(`testing/restarts/${name}`, import.meta.url));

useRecordedTrials({
  fixtures: [fixture('.')],
  alwaysLive: ['a large application is restarted after each crash'],
});

test('a large application is restarted after each crash', async () => {
  const workload = defineScenario('steps', async ({ url }) => {
    for (const path of ['/imports', '/orders', '/visits']) await fetch(url('app', path), { method: 'POST' });
  });
  const BUNDLE = `${folderWith({ 'bundle.cjs': `// ${'x'.repeat(5e6)}` })}/bundle.cjs`;
  const target = defineTarget({
    name: 'restarts',
    databases: { db: { kind: 'postgres', schema: fixture('schema.sql') } },
    clientPorts: [3000],
    plan: ({ urls }) => ({
      command: ['node', fixture('server.mjs')],
      environment: { DATABASE_URL: urls.db, BUNDLE },
    }),
  });
  const { findings, pairs } = await races({
    target,
    workload,
    seed: 1,
    stages: 1,
    store: folderWith({}),
    report: false,
  });
  expect(findings.map(({ form, requests, symptom }) => `${form} ${requests} ${symptom}`)).toEqual([
    'crash POST /imports half-done',
    'crash POST /orders half-done',
  ]);
  for (const { steps } of findings)
    expect(steps.find(({ kind }) => kind === 'statement').source).toMatch(/server\.mjs:\d+$/);
  // The second request waits for the same lock whether the first is held at its UPDATE or at its COMMIT.
  expect(pairs.find(({ requests }) => requests[0] === 'POST /visits')).toMatchObject({ status: 'passed', orders: 1 });
});
