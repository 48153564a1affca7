import { describe, expect, test } from 'vitest';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';
import { NativeDisk } from '../../linux/files/disk.ts';
import { hasSupervisor } from '../../linux/testing/machines.ts';
import { Machine } from '../../machine/incarnation.ts';
import { simulate } from '../simulate.ts';
import { ReadRecorder, ReadSet } from './read-set.ts';
import { SimulatedSandbox } from './sandbox.ts';

async function readSetOf(command, workingFolder) {
  // Files that are saved after the start count as changed.
  const savedMs = Date.now();
  await expect.poll(Date.now, { interval: 2 }).toBeGreaterThan(savedMs + 1);
  const recorder = new ReadRecorder();
  await simulate(0, async (world) => {
    const disk = new NativeDisk(new Machine(world, 'migrate', '10.0.0.2'), false);
    disk.kernel.watchPaths((path, use) => recorder.add(path, use));
    const sandbox = new SimulatedSandbox(disk, { command, workingFolder });
    await sandbox.attach(() => {});
    await sandbox.start();
    await sandbox.wait();
  });
  return new ReadSet(recorder.reads);
}

describe.skipIf(!hasSupervisor)('the reads of a command', () => {
  test('do not include a log', async () => {
    const folder = folderWith({ 'app.log': 'a' });
    const reads = await readSetOf(['cat', 'app.log'], folder);
    folderWith({ 'app.log': 'ab' }, folder);
    expect(reads.changedPath()).toBeUndefined();
  });

  test.each([
    [['sh', '-c', 'cd db && cat ../db/1.sql'], 'db/1.sql', 'db/1.sql'],
    [['sh', '-c', 'ls db > /tmp/list; ls /tmp'], 'db/2.sql', 'db'],
    [['sh', '-c', 'test -r .env'], '.env', '.env'],
    [['sh', '-c', './hook'], 'hook', 'hook'],
    [['node', '-e', 'fs.promises.readdir("db")'], 'db/2.sql', 'db'],
  ])('%j become obsolete when %s is written', async (command, written, changed) => {
    const folder = folderWith({ 'db/1.sql': 'a' });
    const reads = await readSetOf(command, folder);
    folderWith({ 'db/1.sql': 'a', 'server.js': '' }, folder);
    expect(reads.changedPath()).toBeUndefined();
    folderWith({ [written]: 'bb' }, folder);
    expect(reads.changedPath()).toBe(`${folder}/${changed}`);
  });
});
