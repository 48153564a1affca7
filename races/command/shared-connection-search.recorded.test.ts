import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { sized } from '../../dev/testing/cases.ts';
import { defineScenario, defineTarget, races } from '../../index.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { dependOn, useRecordedTrials } from './testing/recorded-races.ts';

const server = fileURLToPath(new URL('testing/shared-connection/server.mjs', import.meta.url));

useRecordedTrials({ fixtures: [server], alwaysLive: ['requests that share a connection are interleaved'] });

const nameOf = ({ requests }) => [...new Set(requests)].join(' ').replaceAll('POST /', '');

const statusesOf = ({ pairs }) => Object.fromEntries(pairs.map((pair) => [nameOf(pair), pair.status]));

function search(...routes) {
  dependOn(routes);
  const store = folderWith({ 'schema.sql': 'SELECT 0 AS n INTO counts; SELECT 0 AS n INTO settings;' });
  const target = defineTarget({
    name: 'shared',
    roles: { app: { nodes: 1 } },
    databases: { db: { kind: 'postgres', schema: `${store}/schema.sql` }, cache: { kind: 'redis' } },
    clientPorts: [3000],
    plan: ({ ports, urls }) => ({
      command: ['node', server],
      environment: { PORT: String(ports[3000]), DATABASE_URL: urls.db, REDIS_URL: urls.cache },
    }),
  });
  const workload = defineScenario('all', async ({ url }) => {
    for (const route of routes) await fetch(url('app', `/${route}`), { method: 'POST' });
  });
  return races({ target, workload, seed: 1, stages: sized(1, 4), store, report: false, workers: 1, forMs: 300_000 });
}

test('requests that share a connection are interleaved', async () => {
  const results = await search('plain', 'pool');
  expect(statusesOf(results)).toEqual({ plain: 'finding', pool: 'finding' });
  expect(results.findings.find((finding) => nameOf(finding) === 'plain').cause.isConfirmed).toBe(true);
});

test('a race on a shared connection is found wherever its statements are', async () => {
  expect(statusesOf(await search('late', 'around', 'watch', 'claim', 'close', 'atomic'))).toEqual({
    late: 'finding',
    around: 'finding',
    watch: 'finding',
    'claim close': 'finding',
    claim: 'passed',
    close: 'passed',
    atomic: 'passed',
  });
});
