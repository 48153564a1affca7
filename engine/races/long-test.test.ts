import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Trials } from '../../explore/races/trials.ts';
import { defineScenario, defineTarget, races } from '../../index.ts';
import { canSimulate, folderWith } from '../../targets/real/databases/testing/target.ts';

const fillers = [...'ghijklmnopq'].map((letter) => `table_${letter}`);
const schema = ['openings', ...fillers, 'likes', 'sales']
  .map((table) => `CREATE TABLE ${table} (id int PRIMARY KEY, total int); INSERT INTO ${table} VALUES (1, 0);`)
  .join('\n');

const workload = defineScenario('long', async ({ url }) => {
  for (const name of ['open', ...fillers, 'likes', 'sales']) await fetch(url('app', `/${name}`), { method: 'POST' });
});

test.skipIf(!canSimulate)(
  'a late request of a long test runs without the earlier ones, unless it needs them',
  async () => {
    const target = defineTarget({
      name: 'long-test',
      databases: { db: { kind: 'postgres', schema: `${folderWith({ 'schema.sql': schema })}/schema.sql` } },
      clientPorts: [3000],
      plan: ({ urls }) => ({
        command: ['node', fileURLToPath(new URL('testing/long-test/server.mjs', import.meta.url))],
        environment: { DATABASE_URL: urls.db },
      }),
    });
    const perform = vi.spyOn(Trials.prototype, 'perform');
    onTestFinished(() => perform.mockRestore());
    const { findings } = await races({ target, workload, seed: 1, stages: 1, store: folderWith({}), report: false });

    expect(findings.map(({ requests, symptom }) => `${requests[0]} ${symptom}`)).toEqual([
      'POST /likes lost-update',
      'POST /sales lost-update',
    ]);
    const answersIn = (route, wanted) =>
      perform.mock.calls.find(
        ([{ name, script }, boot]) => name === route && script.type === 'race' && boot === wanted,
      )[0].answers;
    expect(answersIn('POST /likes', 'main')).toHaveLength(12);
    expect(answersIn('POST /likes', 'confirming')).toBeUndefined();
    expect(answersIn('POST /sales', 'main')).toBeUndefined();
  },
);
