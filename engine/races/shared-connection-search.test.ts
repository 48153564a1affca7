import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { sized } from '../../dev/testing/cases.ts';
import { defineScenario, defineTarget, races } from '../../index.ts';
import { canSimulate, folderWith } from '../../targets/real/databases/testing/target.ts';

const server = fileURLToPath(new URL('testing/shared-connection/server.mjs', import.meta.url));

test.runIf(canSimulate)('requests that share a connection are interleaved', async () => {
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
    for (const route of ['plain', 'late', 'around', 'watch', 'pool', 'claim', 'close', 'atomic'])
      await fetch(url('app', `/${route}`), { method: 'POST' });
  });
  const { pairs, findings } = await races({
    target,
    workload,
    seed: 1,
    stages: sized(1, 4),
    store,
    report: false,
    workers: 1,
    forMs: 300_000,
  });
  const nameOf = ({ requests }) => [...new Set(requests)].join(' ').replaceAll('POST /', '');
  expect(Object.fromEntries(pairs.map((pair) => [nameOf(pair), pair.status]))).toEqual({
    plain: 'finding',
    late: 'finding',
    around: 'finding',
    watch: 'finding',
    pool: 'finding',
    'claim close': 'finding',
    claim: 'passed',
    close: 'passed',
    atomic: 'passed',
  });
  expect(findings.find((finding) => nameOf(finding) === 'plain').cause.isConfirmed).toBe(true);
});
