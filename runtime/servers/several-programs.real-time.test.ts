import { expect, test } from 'vitest';
import { sandboxForPlan } from './several-programs.ts';

/** A stub sandbox that, like a container, throws if it is resumed without being paused. */
function strictBox() {
  let state = 'down';
  let end = () => {};
  return {
    create: async () => {},
    attach: async () => ({ write() {}, ended: new Promise((resolve) => (end = resolve)) }),
    start: async () => {
      state = 'running';
    },
    kill: async () => {
      state = 'down';
      end();
    },
    wait: async () => 137,
    pause: async () => {
      if (state === 'running') state = 'paused';
    },
    resume: async () => {
      if (state !== 'paused') throw new Error(`cannot resume a program that is ${state}`);
      state = 'running';
    },
    state: async () => ({ running: state !== 'down', paused: state === 'paused', summary: state }),
  };
}

test('a node resumes from a pause while one of its programs is killed', async () => {
  const { sandbox } = sandboxForPlan(
    { processes: { db: { command: ['db'] }, watcher: { command: ['watcher'] } } },
    strictBox,
  );
  await sandbox.attach(() => {});
  await sandbox.start();
  expect(await sandbox.processes.kill('db')).toBe(true);
  await sandbox.pause();
  await sandbox.resume();
  expect((await sandbox.state()).summary).toBe('db down, watcher running');
  await sandbox.pause();
  await sandbox.processes.startAll();
  expect((await sandbox.state()).summary).toBe('db paused, watcher paused');
  await sandbox.resume();
  expect((await sandbox.state()).summary).toBe('db running, watcher running');
});
