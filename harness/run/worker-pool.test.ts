import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { startLocalPool } from './worker-pool.ts';

test.for([1, 3])('a local pool starts its jobs in order, %i at a time, even if some fail', async (size) => {
  const started = [];
  let [running, runningMax] = [0, 0];
  const pool = startLocalPool(async (job) => {
    started.push(job);
    runningMax = Math.max(runningMax, ++running);
    await setImmediate();
    running--;
    if (job % 2 === 0) throw new Error('even');
    return job;
  }, size);
  const jobs = [...Array(8).keys()];
  const answers = await Promise.all(jobs.map((job) => pool.run(job).catch(({ message }) => message)));
  expect(answers).toEqual(['even', 1, 'even', 3, 'even', 5, 'even', 7]);
  expect([started, runningMax]).toEqual([jobs, size]);
});

test('a local pool passes the signal to a running job, and cancels those that wait', async () => {
  const controller = new AbortController();
  const pool = startLocalPool(async (_, signal) => {
    controller.abort();
    return signal.aborted;
  });
  const outcomes = await Promise.allSettled([1, 2].map((job) => pool.run(job, controller.signal)));
  expect(outcomes).toMatchObject([{ value: true }, { reason: { name: 'AbortError' } }]);
});
