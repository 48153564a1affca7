import { expect, onTestFinished, test } from 'vitest';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { startRunPool } from './run-pool.ts';

const brief = { ...defaultSpec('echo', 'echo', 1), timeLimitMs: 1000 };

test.each([
  ['a long run', { ...brief, timeLimitMs: 60_000 }],
  ['a run with a config file', { ...brief, config: 'ftest.config.ts' }],
])('short runs start no worker, but %s does', async (_, spec) => {
  let workers = 0;
  const count = () => workers++;
  process.on('worker', count);
  const pool = startRunPool(1);
  onTestFinished(async () => {
    process.off('worker', count);
    await pool.close();
  });
  expect(await pool.run(brief)).toMatchObject({ valid: true, seed: 1, nodeChanges: [] });
  expect(workers).toBe(0);
  await Promise.allSettled([pool.run(spec)]);
  expect(workers).toBe(1);
});

test('a queued short run can be aborted', async () => {
  const pool = startRunPool(2);
  const controller = new AbortController();
  const first = pool.run(brief).finally(() => controller.abort(new Error('enough')));
  await expect(Promise.all([first, pool.run(brief), pool.run(brief, controller.signal)])).rejects.toThrow('enough');
});
