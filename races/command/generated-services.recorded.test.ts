/** A service in which each request is one serializable transaction has no race, whatever values it generates. */
import { fileURLToPath } from 'node:url';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { defineScenario, defineTarget, races } from '../../index.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { dependOn, useRecordedTrials } from './testing/recorded-races.ts';

const beside = (name) => fileURLToPath(new URL(`testing/generated/${name}`, import.meta.url));

useRecordedTrials({
  fixtures: [beside('.')],
  alwaysLive: ['noise neither causes nor hides a lost update under SERIALIZABLE'],
});

const steps = ['withdraw', 'borrow', 'append', 'replace', 'receipt', 'enqueue', 'log'];
const route = fc.shuffledSubarray(steps, { minLength: 2, maxLength: 3 }).map((names) => names.join('-'));
const writer = fc.record({
  name: fc.constantFrom('heartbeat', 'scan', 'relay', 'log'),
  everyMs: fc.constantFrom(400, 1000, 3000, 20_000),
});
const designs = fc.record({
  ids: fc.constantFrom('uuid', 'hex', 'base64', 'letters', 'sortable', 'sequence'),
  amount: fc.constantFrom(2, 7),
  writers: fc.array(writer, { minLength: 1, maxLength: 2 }),
  requests: fc.array(fc.tuple(route, fc.constantFrom(1, 2)), { minLength: 2, maxLength: 2 }),
});

function search(design, isolation, seed, forMs) {
  dependOn(design, isolation);
  const target = defineTarget({
    name: 'generated',
    roles: { app: { nodes: 1 } },
    databases: { db: { kind: 'postgres', schema: beside('schema.sql') } },
    clientPorts: [80],
    plan: ({ urls }) => ({
      command: ['node', beside('server.mjs')],
      environment: { DATABASE_URL: urls.db, DESIGN: JSON.stringify({ ...design, isolation }) },
    }),
  });
  const workload = defineScenario('sequence', async ({ url }) => {
    for (const parts of design.requests) await fetch(url('app', parts.join('/')), { method: 'POST' });
  });
  return races({ target, workload, seed, forMs, store: folderWith({}), report: false });
}

describe('generated services', () => {
  /** The nightly run sets this, and has real trials for all of them. */
  const count = Number(process.env.FTEST_GENERATED_SERVICES ?? 1);
  /** Limits each search, for a quick pass over many services. */
  const forMs = Number(process.env.FTEST_GENERATED_MS ?? 600_000);
  const samples = fc.sample(designs, { seed: 1, numRuns: count, unbiased: true });

  test.each([...samples.entries()])('service %i has no finding', async (seed, design) => {
    const { findings, valid } = await search(design, 'SERIALIZABLE', seed, forMs);
    expect(findings.map(({ headline, details }) => ({ headline, details, design }))).toEqual([]);
    expect(valid).toBe(true);
  });

  test.each([
    ['SERIALIZABLE', []],
    ['READ COMMITTED', [{ kind: 'state', places: ['accounts.balance'] }]],
  ])('noise neither causes nor hides a lost update under %s', async (isolation, expected) => {
    const design = {
      ids: 'base64',
      amount: 2,
      writers: [{ name: 'scan', everyMs: 3000 }],
      requests: [['receipt-withdraw', 1]],
    };
    const { findings, counts } = await search(design, isolation, 1, 600_000);
    expect(findings).toMatchObject(expected);
    expect(counts).toMatchObject({ pairsTested: 2, jobsTested: 1 });
  });
});
