import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  constants,
  existsSync,
  fsyncSync,
  ftruncateSync,
  linkSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  statSync,
  unlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { appendFile, type FileHandle, open as openFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { randomStream } from '../../../harness/support/random.ts';
import type { NodeDisk } from '../../disk/node-disk.ts';
import { type Labels, newRunLabels, runLabel } from '../../os/labels.ts';
import { type Bundle, bundle } from '../../testing/bundle.ts';
import { compareWithModel, type DiskStep, type Files, type Subject } from '../../testing/disk-model.ts';
import { Disks } from './disks.ts';
import { removeDisks } from './leftovers.ts';
import { missingDiskPrerequisite } from './prerequisites.ts';

const lack = missingDiskPrerequisite();
if (lack !== undefined) console.log(`skipped the tests of faulty disks: they need ${lack}`);

const hasPython = spawnSync('python3', ['--version']).status === 0;
if (!hasPython) console.log('skipped the test of memory-mapped files: it needs python3');

/** Opens a file, passes its descriptor to `use`, and closes it. */
function open(path: string, flags: string | number, use: (file: number) => void = () => {}): void {
  const file = openSync(path, flags);
  try {
    use(file);
  } finally {
    closeSync(file);
  }
}

const isWaitingForDisk = (): boolean =>
  readdirSync('/proc/self/task').some(
    (thread) => readFileSync(`/proc/self/task/${thread}/wchan`, 'utf8') === 'request_wait_answer',
  );

class MountedFiles implements Subject {
  readonly #disk: NodeDisk;
  readonly #folder: string;

  constructor(disk: NodeDisk) {
    this.#disk = disk;
    this.#folder = disk.folders[0] as string;
  }

  async take(step: DiskStep): Promise<boolean> {
    if (step.do === 'fail-power') {
      await this.#disk.failPower();
      return true;
    }
    try {
      this.#carryOut(step, join(this.#folder, step.path));
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
      return false;
    }
  }

  get files(): Files {
    const paths = (readdirSync(this.#folder, { recursive: true }) as string[]).sort();
    return new Map(
      paths.map((path) => {
        const place = join(this.#folder, path);
        return [path, statSync(place).isDirectory() ? null : readFileSync(place)];
      }),
    );
  }

  #carryOut(step: Exclude<DiskStep, { readonly do: 'fail-power' }>, path: string): void {
    if (step.do === 'create') open(path, 'wx');
    else if (step.do === 'make-folder') mkdirSync(path);
    else if (step.do === 'unlink') unlinkSync(path);
    else if (step.do === 'remove-folder') rmdirSync(path);
    else if (step.do === 'sync') open(path, 'r', fsyncSync);
    else if (step.do === 'rename') renameSync(path, join(this.#folder, step.to));
    else if (step.do === 'link') linkSync(path, join(this.#folder, step.to));
    else if (step.do === 'resize') open(path, 'r+', (file) => ftruncateSync(file, step.size));
    else open(path, 'r+', (file) => writeSync(file, step.bytes, 0, step.bytes.length, step.offset));
  }
}

describe.skipIf(lack !== undefined)('mounted disks', () => {
  let program: Bundle;
  let disks: Disks;
  const labels = newRunLabels();
  beforeAll(async () => {
    program = await bundle('cli/disks.ts');
    disks = await Disks.open(program.path, labels);
  });
  afterAll(async () => {
    await disks.close();
    await program.remove();
  });

  test('match the model after random operations', async () => {
    for (const seed of seeds(3)) {
      await compareWithModel(new MountedFiles(await disks.add(`n${seed}`, 1)), randomStream(seed, 'mounted'), 60);
    }
  });

  test('reorder unsynced writes if they have a seed', async ({ onTestFinished }) => {
    const seeded = await Disks.open(program.path, newRunLabels(), 'ext4', 1);
    onTestFinished(() => seeded.close());
    const disk = await seeded.add('n1', 1);
    const path = join(disk.folders[0] as string, 'pages');
    const states = new Set();
    for (let i = 0; i < 30; i++) {
      writeFileSync(path, 'o'.repeat(4097), { flush: true });
      for (const offset of [0, 4096]) open(path, 'r+', (file) => writeSync(file, 'n', offset));
      await disk.failPower();
      const text = readFileSync(path, 'latin1');
      states.add(text[0] + text[4096]);
    }
    expect([...states].sort()).toEqual(['no', 'on', 'oo']);
  });

  test('persist O_DSYNC writes and support fallocate', async () => {
    const disk = await disks.add('durably', 1);
    const path = join(disk.folders[0] as string, 'log');
    open(path, 'w', fsyncSync);
    open(path, constants.O_WRONLY | constants.O_DSYNC, (file) => writeSync(file, 'kept'));
    open(path, constants.O_WRONLY | constants.O_APPEND, (file) => writeSync(file, ' and lost'));
    expect(readFileSync(path, 'utf8')).toBe('kept and lost');
    await disk.failPower();
    expect(readFileSync(path, 'utf8')).toBe('kept');
    expect(spawnSync('fallocate', ['--length', '10', path]).status).toBe(0);
    expect(readFileSync(path, 'utf8')).toBe('kept\0\0\0\0\0\0');
  });

  test.skipIf(!hasPython)('persist only the flushed part of a memory-mapped file', async () => {
    const disk = await disks.add('mapped', 1);
    const path = join(disk.folders[0] as string, 'map');
    const script = `import mmap, os, sys
file = open(sys.argv[1], 'w+b')
file.write(b'.' * 8192)
os.fsync(file.fileno())
map = mmap.mmap(file.fileno(), 8192)
map[0:4] = b'kept'
map.flush()
file.seek(4096)
file.write(b'written')
file.flush()
assert map[4096:4103] == b'written'
map[4:8] = b'lost'
os.kill(os.getpid(), 9)`;
    expect(spawnSync('python3', ['-c', script, path], { encoding: 'utf8' })).toMatchObject({ signal: 'SIGKILL' });
    expect(readFileSync(path, 'latin1').slice(0, 10)).toBe('keptlost..');
    await disk.failPower();
    expect(readFileSync(path, 'latin1')).toBe(`kept${'.'.repeat(8188)}`);
  });

  async function withHandle(path: string, flags: string | number, use: (file: FileHandle) => Promise<unknown>) {
    const file = await openFile(path, flags);
    await use(file).finally(() => file.close().catch(() => {}));
  }

  /** Ways to make a change durable. Each starts from a folder with an empty, synced file `log`. */
  const syncs: Readonly<Record<string, (folder: string) => Promise<void>>> = {
    fsync: (folder) => withHandle(join(folder, 'log'), 'a', (file) => file.write('new').then(() => file.sync())),
    fdatasync: (folder) =>
      withHandle(join(folder, 'log'), 'a', (file) => file.write('new').then(() => file.datasync())),
    O_DSYNC: (folder) =>
      withHandle(join(folder, 'log'), constants.O_WRONLY | constants.O_DSYNC, (file) => file.write('new')),
    'fsync of a folder': (folder) => {
      renameSync(join(folder, 'log'), join(folder, 'renamed'));
      return withHandle(folder, 'r', (file) => file.sync());
    },
  };

  async function slowDisk(name: string, delayMs: number) {
    const disk = await disks.add(name, 1);
    open(join(disk.folders[0] as string, 'log'), 'w', fsyncSync);
    await disk.inject({ f: 'slow-disk', nodes: [name], factor: delayMs });
    return { disk, folder: disk.folders[0] as string, files: () => new MountedFiles(disk).files };
  }

  test.for(Object.entries(syncs))('lose a change whose %s is in flight at the power failure', async ([name, sync]) => {
    const { disk, folder, files } = await slowDisk(`in flight ${name}`, 3_600_000);
    const before = files();
    const syncing = sync(folder).catch((error) => error.code);
    await sleep(100);
    await disk.failPower(async () => expect(await syncing).toBe('EIO'));
    expect(files()).toEqual(before);
  });

  test.for(Object.entries(syncs))('keep a change whose slow %s has returned', async ([name, sync]) => {
    const { disk, folder, files } = await slowDisk(`returned ${name}`, 20);
    const before = files();
    await sync(folder);
    const after = files();
    await disk.failPower();
    expect(files()).toEqual(after);
    expect(after).not.toEqual(before);
  });

  test('lose a write that began while a slow sync was in flight', async () => {
    const { disk, folder } = await slowDisk('overlapping', 1000);
    const path = join(folder, 'log');
    await withHandle(path, 'a', async (file) => {
      await file.write('kept');
      const syncing = file.sync();
      // Waits until a thread of this process is blocked in the request, or the request is over.
      let isOver = false;
      const over = syncing.then(() => {
        isOver = true;
      });
      while (!isOver && !isWaitingForDisk()) await sleep(5);
      await Promise.all([over, appendFile(path, ' and lost')]);
    });
    await disk.failPower();
    expect(readFileSync(path, 'utf8')).toBe('kept');
  });

  test('return EIO and ENOSPC under faults, and then recover', async () => {
    const disk = await disks.add('failing', 1);
    const path = join(disk.folders[0] as string, 'log');
    open(path, 'w');
    const append = (): void =>
      open(path, 'a', (file) => {
        writeSync(file, 'line\n');
        fsyncSync(file);
      });
    await disk.inject({ f: 'failed-fsync', nodes: ['failing'] });
    expect(append).toThrow('EIO');
    append();
    await disk.inject({ f: 'enospc', nodes: ['failing'] });
    expect(() => open(`${path}2`, 'w')).toThrow('ENOSPC');
    append();
    await disk.inject({ f: 'slow-disk', nodes: ['failing'], factor: 2 });
    append();
    await disk.inject({ f: 'restore-disks' });
    open(`${path}2`, 'w');
    // The power fails during the next sync, which is never acknowledged.
    await disk.inject({ f: 'torn-write', nodes: ['failing'] });
    expect(append).toThrow('EIO');
    await disk.failPower();
    append();
    // All lines are in one page, which the last successful sync wrote in full.
    expect(readFileSync(path, 'utf8')).toBe('line\n'.repeat(5));
  });
});

describe.skipIf(lack !== undefined)('the disk server', () => {
  let program: Bundle;
  beforeAll(async () => {
    program = await bundle('cli/disks.ts');
  });
  afterAll(() => program.remove());

  /** Returns the mount point of a run's disks and the pid of their server. */
  function find(run: string): { readonly folder: string; readonly pid: number } {
    const folder = join(tmpdir(), `ftest-disks-${run}`);
    // Any other process may exit meanwhile.
    const commandLineOf = (pid: string) => orUndefined(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8'), 'any');
    const ids = readdirSync('/proc').filter((name) => /^\d+$/.test(name) && commandLineOf(name)?.includes(folder));
    return { folder, pid: Number(ids[0]) };
  }

  test('unblocks its users when it is closed while hung', async () => {
    const labels = newRunLabels();
    const disks = await Disks.open(program.path, labels);
    const [folder] = (await disks.add('n1', 1)).folders as [string];
    process.kill(find(labels[runLabel]).pid, 'SIGSTOP');
    const waiting = spawn('ls', [folder], { stdio: 'ignore' });
    const ended = once(waiting, 'exit');
    await disks.close();
    expect(await ended).not.toEqual([0, null]);
    expect(existsSync(find(labels[runLabel]).folder)).toBe(false);
  });

  test('leaves a removable mount when it is killed', async () => {
    const labels = newRunLabels();
    const disks = await Disks.open(program.path, labels);
    const { folder, pid } = find(labels[runLabel]);
    process.kill(pid, 'SIGKILL');
    await expect(disks.add('n1', 1)).rejects.toThrow('disk server exited');
    const isMeant = (others: Labels): boolean => others[runLabel] === labels[runLabel];
    expect([await removeDisks(isMeant), await removeDisks(isMeant), existsSync(folder)]).toEqual([1, 0, false]);
  });
});
