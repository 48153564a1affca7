import { expect, test } from 'vitest';
import { defaultSpec } from '../../harness/spec.ts';
import { startRunPool } from './run-pool.ts';

// From its source no worker can start: so an answer comes from this thread, and an error of loading from a worker.
const brief = { ...defaultSpec('echo', 'echo', 1), timeLimitMs: 1000 };

test.each([
  ['a long run', { ...brief, timeLimitMs: 60_000 }],
  ["the user's own code", { ...brief, config: 'ftest.config.ts' }],
])('brief runs start no worker, and %s does', async (_, spec) => {
  const pool = startRunPool(1);
  expect(await pool.run(brief)).toMatchObject({ valid: true, seed: 1, nodeChanges: [] });
  await expect(pool.run(spec)).rejects.toThrow('run-worker.js');
  await pool.close();
});

test('brief runs that wait for their turn heed their signal', async () => {
  const pool = startRunPool(2);
  const controller = new AbortController();
  const first = pool.run(brief).finally(() => controller.abort(new Error('enough')));
  await expect(Promise.all([first, pool.run(brief), pool.run(brief, controller.signal)])).rejects.toThrow('enough');
});
