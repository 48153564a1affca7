import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Trials } from '../../explore/races/trials.ts';
import { defineScenario, defineTarget, races } from '../../index.ts';
import { canSimulate, folderWith } from '../../targets/real/databases/testing/target.ts';

const fixture = (name) => fileURLToPath(new URL(`testing/restarts/${name}`, import.meta.url));

const workload = defineScenario('steps', async ({ url }) => {
  for (const path of ['/teams', '/imports', '/orders', '/visits', '/notes'])
    await fetch(url('app', path), { method: 'POST' });
});

test.skipIf(!canSimulate)(
  'a search of a large application saves restarts and orders, and loses no finding',
  async () => {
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

    expect(findings.map(({ form, requests, symptom }) => `${form} ${requests} ${symptom}`)).toEqual([
      'crash POST /teams half-done',
      'crash POST /imports half-done',
      'crash POST /orders half-done',
    ]);
    expect(findings.map(({ order }) => order.copies)).toEqual([1, 1, 1]);
    const copiesIn = (route, wanted) =>
      perform.mock.calls.find(
        ([{ name, script }, boot]) => name === route && script.type === 'crash' && boot === wanted,
      )[0].copies;
    expect([copiesIn('POST /teams', 'main'), copiesIn('POST /teams', 'confirming')]).toEqual([2, 1]);
    expect(copiesIn('POST /orders', 'main')).toBe(1);
    // The spare shows a difference that a restart does not, so the crash is repeated without it.
    const ofNotes = perform.mock.calls.filter(
      ([{ name, script }]) => name === 'POST /notes' && script.type === 'crash',
    );
    expect(ofNotes.map(([{ copies }, boot]) => `${boot} ${copies}`)).toEqual(['main 2', 'confirming 1', 'main 1']);
    expect(pairs.find(({ form, requests }) => form === 'crash' && requests[0] === 'POST /notes').status).toBe('passed');
    // The second request waits for the same lock whether the first is held at its UPDATE or at its COMMIT.
    expect(pairs.find(({ requests }) => requests[0] === 'POST /visits')).toMatchObject({ status: 'passed', orders: 1 });
  },
);
