/** Runs the race of the tutorial's service with a hold, before and after the tutorial's fix. */
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { sized } from '../../dev/testing/cases.ts';
import { applyBlock, codeBlocks } from '../../dev/testing/code-blocks.ts';
import { defineScenario, defineTarget, run } from '../../index.ts';
import { canSimulate, folderWith } from '../../targets/real/databases/testing/target.ts';

const workload = defineScenario('sold-once', async ({ url, sql, hold }) => {
  const buy = () => fetch(url('app', '/seats/1'), { method: 'POST' });
  const insert = await hold('INSERT INTO tickets');
  const first = buy();
  await insert.reached;
  await buy();
  insert.release();
  await first;
  expect(await sql('db', 'SELECT * FROM tickets')).toHaveLength(1);
});

function tutorialTarget(isFixed) {
  const contentOf = (name) =>
    codeBlocks('docs/tutorial-app.md')
      .filter(({ file, language }) => file === name && (isFixed || language !== 'diff'))
      .reduce((before, block) => applyBlock(block, before), '');
  const folder = folderWith({ 'server.mjs': contentOf('server.mjs'), 'schema.sql': contentOf('schema.sql') });
  symlinkSync(fileURLToPath(new URL('../../node_modules', import.meta.url)), join(folder, 'node_modules'));
  return defineTarget({
    name: 'seats',
    roles: { app: { nodes: 2 } },
    databases: { db: { kind: 'postgres', schema: join(folder, 'schema.sql') } },
    clientPorts: [80],
    plan: ({ urls }) => ({
      command: ['node', join(folder, 'server.mjs')],
      environment: { PORT: '80', DATABASE_URL: urls.db },
    }),
  });
}

test.skipIf(!canSimulate).each([
  ['the race fails', false],
  ['the fixed service passes', true],
])('%s with every seed', async (_, isFixed) => {
  const target = tutorialTarget(isFixed);
  for (let seed = 1; seed <= sized(1, 100); seed++) {
    const { results } = await run({ target, workload, runtime: 'sim', seed });
    expect(results, `seed ${seed}`).toMatchObject({
      valid: isFixed,
      checkers: { scenario: { valid: isFixed }, holds: { valid: true } },
    });
  }
});
