import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { findProgram } from '../../installed.ts';
import { parseFamily } from './process-list.ts';
import { LoopbackSandbox } from './sandbox.ts';

const withSetsid = test.skipIf(findProgram('setsid') === undefined);

/** Starts a shell script in a sandbox. The script runs `$LOOP`, which keeps appending to a file, in a new session. */
async function boxWith(script) {
  const folder = mkdtempSync(join(tmpdir(), 'ftest-sandbox-'));
  const file = join(folder, 'said');
  const said = () => {
    try {
      return readFileSync(file, 'utf8').length;
    } catch {
      return 0;
    }
  };
  const environment = { FILE: file, LOOP: 'while :; do echo here >> "$FILE"; sleep 0.01; done' };
  const reaper = { watch() {}, forget() {} };
  const sandbox = new LoopbackSandbox({ id: 'n1', command: ['sh', '-c', script], plan: { environment }, reaper });
  onTestFinished(async () => {
    await sandbox.kill();
    rmSync(folder, { recursive: true });
  });
  const { ended } = await sandbox.attach(() => {});
  await sandbox.start();
  await expect.poll(said).toBeGreaterThan(0);
  const isSilent = async () => {
    const before = said();
    await sleep(100);
    return said() === before;
  };
  return { sandbox, ended, said, isSilent };
}

withSetsid.each([
  ['a child', 'setsid sh -c "$LOOP" & wait'],
  ['a child without its environment', 'setsid env -i FILE="$FILE" sh -c "$LOOP" & wait'],
  ['an orphan', '(setsid sh -c "$LOOP" > /dev/null 2>&1 &); sleep 1000'],
])('a pause and a kill reach %s that has left the process group', async (_, script) => {
  const { sandbox, ended, said, isSilent } = await boxWith(script);
  await sandbox.pause();
  expect(await isSilent()).toBe(true);
  expect(await sandbox.state()).toMatchObject({ running: true, paused: true });
  await sandbox.resume();
  const before = said();
  await expect.poll(said).toBeGreaterThan(before);
  await sandbox.kill();
  expect(await isSilent()).toBe(true);
  await ended;
  expect(await sandbox.wait()).toBe(137);
});

withSetsid("a program's descendants are killed when it exits", async () => {
  const { sandbox, ended, isSilent } = await boxWith('setsid sh -c "$LOOP" > /dev/null 2>&1 & sleep 0.3; exit 3');
  await ended;
  expect(await isSilent()).toBe(true);
  expect(await sandbox.wait()).toBe(3);
});

withSetsid('slowing a node fails if one of its processes has left the process group', async () => {
  const { sandbox } = await boxWith('setsid sh -c "$LOOP" & wait');
  await expect(sandbox.limitCpu(50)).rejects.toThrow(/n1.*process group/);
  await sandbox.limitCpu(100).catch(() => {});
});

test("finds a node's processes in the output of ps", () => {
  const output = `
    7     1     7 Ss   node server.js FTEST_NODE=a
    9     8     9 D    backend
    8     7     8 T    main
   10     1    10 R    orphan FTEST_NODE=a X=1
   11     7     7 Z    [sh] <defunct>
   12     1    12 S    other FTEST_NODE=ab`;
  expect(parseFamily(output, { group: 7, marker: 'FTEST_NODE=a' })).toEqual([
    { pid: 7, group: 7, isStopped: false, isInKernel: false },
    { pid: 9, group: 9, isStopped: false, isInKernel: true },
    { pid: 8, group: 8, isStopped: true, isInKernel: false },
    { pid: 10, group: 10, isStopped: false, isInKernel: false },
  ]);
});
