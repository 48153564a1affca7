import { setImmediate as tick } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { runInOrder } from './ordered-tasks.ts';

const task = (run, writes = [], reads = []) => ({ run: async (turn) => run(turn), writes, reads });

test('a worker passes the tasks that must wait for a slow one', async () => {
  const log = [];
  const tasks = [
    task(() => tick().then(() => log.push('slow')), ['a'], ['b']),
    task(() => log.push('reader'), [], ['a']),
    task(() => log.push('writer'), ['b']),
    task((turn) => turn.after(() => true).then(() => log.push('waiter'))),
    task((turn) => turn.inOrder(() => log.push('effect'))),
    task(() => log.push('free')),
  ];
  await runInOrder(tasks, 2);
  expect(log).toEqual(['free', 'slow', 'reader', 'writer', 'waiter', 'effect']);
});

test('a failure keeps the results that were waiting, and starts nothing', async () => {
  const log = [];
  const tasks = [
    task(() => tick().then(() => Promise.reject(new Error('stop'))), ['a']),
    task((turn) => turn.inOrder(() => log.push('effect'))),
    task((turn) => turn.after(() => true).then(() => turn.inOrder(() => log.push('waiter')))),
    task(() => log.push('late'), ['a']),
  ];
  await expect(runInOrder(tasks, 2)).rejects.toThrow('stop');
  await tick();
  expect(log).toEqual(['effect', 'waiter']);
});
