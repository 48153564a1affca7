import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { defineScenario, defineTarget, races } from '../../index.ts';
import { folderWith, untilFindings } from '../../targets/real/databases/testing/target.ts';
import { describePair } from '../model/names.ts';
import { dependOn, useRecordedTrials } from './testing/recorded-races.ts';

const fixture = (name) => fileURLToPath(new URL(`testing/schedulers/${name}`, import.meta.url));

useRecordedTrials({
  fixtures: [fixture('.')],
  alwaysLive: ['scheduled jobs start at their own times, and a clean-up meets a half-done request'],
});

const workload = defineScenario('cart', async ({ url }) => {
  await fetch(url('app', '/carts'), { method: 'POST' });
});

/** The shell puts the worker under the supervisor. */
function search(isFixed, options) {
  dependOn(isFixed);
  const target = defineTarget({
    name: 'schedulers',
    roles: { app: { nodes: 1 }, worker: { nodes: 1, clients: false } },
    databases: { db: { kind: 'postgres', schema: fixture('schema.sql') } },
    clientPorts: [3000],
    clientPortsOf: (id) => (id.startsWith('worker') ? [] : [3000]),
    plan: ({ role, urls }) => ({
      command: [
        ...(role === 'worker' ? ['sh', '-c', '"$0" "$1"; exit', process.execPath] : ['node']),
        fixture('server.mjs'),
      ],
      environment: { DATABASE_URL: urls.db, ROLE: role, FIXED: String(isFixed) },
    }),
  });
  return races({ target, workload, seed: 1, stages: 1, store: folderWith({}), report: false, ...options });
}

const cleanUp = 'job SELECT carts and POST /carts';

test('scheduled jobs start at their own times, and a clean-up meets a half-done request', async () => {
  const { findings, counts } = await search(false, untilFindings(1));
  expect(findings.map((finding) => `${describePair(finding)}: ${finding.places}`)).toEqual([`${cleanUp}: carts`]);
  expect(counts.jobs).toBe(3);
});

test('a clean-up that spares recent rows passes', async () => {
  const { pairs } = await search(true);
  expect(pairs.find((pair) => describePair(pair) === cleanUp).status).toBe('passed');
});
