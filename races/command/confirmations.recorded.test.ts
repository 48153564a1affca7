import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { defineScenario, defineTarget, races } from '../../index.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { dependOn, useRecordedTrials } from './testing/recorded-races.ts';

const fixture = (name) => fileURLToPath(new URL(`testing/counter/${name}`, import.meta.url));

useRecordedTrials({ fixtures: [fixture('.')], alwaysLive: ['has source lines'] });

const workload = defineScenario('visit', async ({ url }) => {
  await fetch(url('app', '/visits'), { method: 'POST' });
});

async function explanationWith(FAILS) {
  dependOn(FAILS);
  const target = defineTarget({
    name: 'counter',
    databases: { db: { kind: 'postgres', schema: fixture('schema.sql') } },
    clientPorts: [3000],
    plan: ({ urls }) => ({
      simulator: 'native',
      command: ['node', fixture('server.mjs')],
      environment: { DATABASE_URL: urls.db, FAILS },
    }),
  });
  const { findings } = await races({ target, workload, seed: 1, stages: 1, store: folderWith({}), report: false });
  expect(findings).toMatchObject([{ places: ['visits.total'], cause: { isConfirmed: true } }]);
  return findings[0].explanation.join(' ');
}

describe('the finding of a supervised program', () => {
  test('has source lines', async () => {
    expect(await explanationWith('')).toMatch(/counter\/server\.mjs:13/);
  });

  test.each(['start', 'request'])('goes without them if their variables make its %s fail', async (failure) => {
    expect(await explanationWith(failure)).not.toContain('server.mjs');
  });
});
