import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
} from 'node:fs';
import { release } from 'node:os';
import { fileURLToPath } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';
import { runAs } from '../../machine/running.ts';
import { branchKernels, kernelsOf, passCheckpoint } from '../kernel.ts';
import { hasPython, onMachines, python } from '../testing/machines.ts';
import { Checkpoint } from './checkpoint.ts';
import { volumeFolderOf, withImageFolder } from './image-folder.ts';
import { BootAgain, routeAlong, SharedBoot } from './shared-boot.ts';

const script = readFileSync(new URL('testing/states.py', import.meta.url), 'utf8');
const withStates = (...names) => [python, '-Sc', script, ...names];

/** Runs a command that changes its seed after five seconds. Without a folder, it is never saved or restored. */
async function branch(
  command,
  { imageFolder, project, volume, seed = 2, names = ['test'], refusals = new Map(), pauseNs } = {},
) {
  const chain = imageFolder && names.map((name) => new Checkpoint(imageFolder, name));
  const sharedBoot = chain && new SharedBoot(await routeAlong(chain, Math.max(0, chain.length - 2)), refusals);
  const { result, transcript } = await onMachines(1, async (addMachine, world) => {
    Object.assign(world.stateOf(kernelsOf), { imageFolder, sharedBoot });
    const node = addMachine('n1', { project, hasDiskFaults: volume === undefined });
    if (volume !== undefined) node.disk.unpack('/data', [], volume);
    const { ended } = node.start(...command);
    await new Promise((resolve) => world.harness.after(5e9, resolve));
    for (const _ of names.slice(1)) {
      runAs(undefined, () => passCheckpoint(world));
      if (pauseNs) await new Promise((resolve) => world.harness.after(pauseNs, resolve));
    }
    runAs(undefined, () => branchKernels(world, seed));
    return ended;
  }).catch((error) => Promise.reject(Object.assign(error, { cause: [...refusals.values()].join() })));
  expect(result.code, result.output).toBe(0);
  return { observed: JSON.parse(result.output || '{}'), schedule: transcript.schedule };
}

describe.skipIf(!hasPython)('a checkpoint', () => {
  test('keeps the state of the kernel, so that a program behaves as if it had not been interrupted', async () => {
    const command = withStates(
      'processes',
      'files',
      'locks',
      'queues',
      'listeners',
      'socket_lists',
      'edges',
      'memory',
      'image_pages',
      'threads',
      'thread_settings',
      'restarted_call',
      'timers',
    );
    const uninterrupted = await branch(command);
    await withImageFolder(async (imageFolder) => {
      const made = await branch(command, { imageFolder });
      const played = await branch(command, { imageFolder });
      expect([made, played]).toEqual([uninterrupted, uninterrupted]);
      const chained = () => branch(command, { imageFolder, names: ['test', 'second'] });
      expect([await chained(), await chained()]).toEqual([uninterrupted, uninterrupted]);
      const other = await branch(command, { imageFolder, seed: 3 });
      expect(other.observed.threads).not.toBe(uninterrupted.observed.threads);
    });
  });

  test('keeps the delivery of SIGIO for pipes and sockets', async () => {
    const command = withStates('io_signals');
    const uninterrupted = await branch(command);
    expect(uninterrupted.observed.io_signals).toBe("['write', 'SIGIO', 'write', 'SIGIO']");
    await withImageFolder(async (imageFolder) => {
      expect(await branch(command, { imageFolder })).toEqual(uninterrupted);
      expect(await branch(command, { imageFolder, names: ['test', 'second'] })).toEqual(uninterrupted);
    });
  });

  test('keeps the files of a shared volume writable, whether or not they have been copied', async () => {
    const volume = folderWith({ early: '....', late: '....' });
    const program = `import json, os, time
files = [os.open(name, os.O_RDWR) for name in ['early', 'early', 'late', 'late']]
os.pwrite(files[0], b'a', 0)
child = os.fork()
time.sleep(10)
if child == 0:
  for fd in files[1:3]: os.pwrite(fd, b'b', 1)
else:
  os.wait()
  print(json.dumps([os.pread(fd, 9, 0).decode() for fd in files]))`;
    await withImageFolder(async (imageFolder) => {
      for (const names of [['test'], ['test', 'second']]) {
        const { observed } = await branch([python, '-Sc', program], { imageFolder, volume, names });
        expect(observed).toEqual(['ab..', 'ab..', '.b..', '.b..']);
      }
    });
  });

  test('keeps the numbers and the order of files in random trees', async () => {
    const command = withStates('trees');
    const restored = await withImageFolder((imageFolder) => branch(command, { imageFolder }));
    expect(restored).toEqual(await branch(command));
  });

  test('at the end of a long chain takes three attempts and three images', async () => {
    const [command, names] = [withStates('files'), [...'abcdefgh']];
    await withImageFolder(async (imageFolder) => {
      const attempt = () => branch(command, { imageFolder, names });
      await expect(attempt()).rejects.toThrow(BootAgain);
      await expect(attempt()).rejects.toThrow(BootAgain);
      const uninterrupted = await branch(command);
      expect([await attempt(), await attempt()]).toEqual([uninterrupted, uninterrupted]);
      expect(names.filter((name) => new Checkpoint(imageFolder, name).touch())).toEqual(['a', 'g', 'h']);
    });
  });

  test('holds only the pages that have changed since an earlier one, and outlives that', async () => {
    const changesMemory = `import hashlib, json, random, time
random.seed(1); memory = bytearray(random.randbytes(32 << 20))
for second in range(7):
    for _ in range(9): memory[random.randrange(len(memory))] ^= 1
    time.sleep(1)
print(json.dumps(hashlib.sha1(memory).hexdigest()))`;
    const command = [python, '-Sc', changesMemory];
    const { observed } = await branch(command);
    await withImageFolder(async (imageFolder) => {
      const upTo = async (names) => (await branch(command, { imageFolder, names: [...names], pauseNs: 6e8 })).observed;
      for (const names of ['a', 'ab', 'abc', 'abcd']) expect(await upTo(names)).toBe(observed);
      for (const name of 'abc') new Checkpoint(imageFolder, name).remove();
      expect(await upTo('abcd')).toBe(observed);
      // An older kernel copies all pages at a restore.
      if (release().localeCompare('6.11', 'en', { numeric: true }) >= 0)
        expect(statSync(`${imageFolder}/d/n1.image`).size).toBeLessThan(16 << 20);
    });
  });

  test('has a real folder for volumes, which ends with the command', async () => {
    const volumes = await withImageFolder(async (imageFolder) => {
      copyFileSync(python, `${mkdtempSync(`${volumeFolderOf(imageFolder)}/`)}/file`);
      return volumeFolderOf(imageFolder);
    });
    expect(existsSync(volumes)).toBe(false);
  });

  test('is not visible in /proc/self/maps', async () => {
    const { observed } = await withImageFolder((imageFolder) => branch(withStates('maps'), { imageFolder }));
    expect(observed.maps).toContain('[stack]');
    expect(observed.maps).not.toContain('image');
  });

  test("keeps the changes to the project's folder", async () => {
    const changed = ['log', 'touched', 'linked', 'folder/inner'].map((name) => [`changed/${name}`, 'old']);
    const project = folderWith({ 'real/replaced': 'old', 'real/kept': 'old', ...Object.fromEntries(changed) });
    const command = withStates('project_files', 'changed_project_files', 'locks', 'memory');
    const restored = await withImageFolder(async (imageFolder) => {
      await branch(command, { imageFolder, project });
      return branch(command, { imageFolder, project, names: ['test', 'second'] });
    });
    expect(restored).toEqual(await branch(command, { project }));
  });

  test.for([
    ['a descriptor that is being passed through a socket', 'passed_descriptor'],
    ['a Unix socket in the project folder', 'listeners', /move \S+ to \/tmp/],
    ['a descriptor with F_NOTIFY or F_SETSIG', 'folder_notifications'],
    ['a descriptor with F_NOTIFY or F_SETSIG', 'chosen_io_signal'],
  ])('is refused for %s (%s), and the machine then boots', async ([reason, state, remedy = '']) => {
    const [command, project] = [withStates(state), folderWith({})];
    await withImageFolder(async (imageFolder) => {
      const refusals = new Map();
      await expect(branch(command, { imageFolder, project, refusals })).rejects.toThrow(BootAgain);
      expect(refusals.get('n1')).toContain(`could not save ${reason}`);
      expect(refusals.get('n1')).toMatch(remedy);
      expect(await branch(command, { imageFolder, project })).toEqual(await branch(command, { project }));
    });
  });

  test('does not hide mapped or changed files from the disk model', async () => {
    const project = folderWith({ real: '1' });
    const syncsLater = `import mmap, os, time
planned = os.open('planned', os.O_RDWR); first = mmap.mmap(planned, 0)
second = mmap.mmap(os.open('/data/draft', os.O_RDWR), 0)
real = os.open('real', os.O_WRONLY | os.O_APPEND); os.write(real, b'2')
os.link('/data/draft', '/data/final'); os.unlink('/data/draft'); os.sync()
time.sleep(10)
first[:] = second[:] = b'new'; os.fsync(planned); second.flush()
os.write(real, b'3'); os.fsync(real)`;
    const { result } = await withImageFolder(async (imageFolder) => {
      const checkpoint = new Checkpoint(imageFolder, 'test');
      const sharedBoot = new SharedBoot(await routeAlong([checkpoint]), new Map());
      return onMachines(1, async (addMachine, world) => {
        Object.assign(world.stateOf(kernelsOf), { imageFolder, sharedBoot });
        const node = addMachine('n1', { project });
        for (const path of [`${project}/planned`, '/data/draft']) node.disk.writeDurably(path, Buffer.from('old'));
        const { ended } = node.python(syncsLater);
        await new Promise((resolve) => world.harness.after(5e9, resolve));
        runAs(undefined, () => branchKernels(world, 2));
        await ended;
        await node.disk.failPower();
        return node.sh('cat planned /data/final real').ended;
      });
    });
    expect(result.output).toBe('newnew123');
  });

  test('is not used for a boot with other inputs', () =>
    withImageFolder(async (imageFolder) => {
      await branch(['/bin/sleep', '10'], { imageFolder });
      await expect(branch(['/bin/sleep', '11'], { imageFolder })).rejects.toMatchObject({ hasOtherInputs: true });
    }));

  test('is made again if a file that a program has mapped has changed', () =>
    withImageFolder(async (imageFolder) => {
      const folder = mkdtempSync('/tmp/ftest-');
      onTestFinished(() => rmSync(folder, { recursive: true }));
      const command = [`${folder}/sleep`, '10'];
      copyFileSync('/bin/sleep', command[0]);
      await branch(command, { imageFolder });
      utimesSync(command[0], 1, 1);
      await expect(branch(command, { imageFolder })).rejects.toMatchObject({ hasOtherInputs: false });
      await branch(command, { imageFolder });
    }));

  test('is made by one caller, while the others wait', () =>
    withImageFolder(async (folder) => {
      const [failing, maker, user] = [1, 2, 3].map(() => new Checkpoint(folder, 'shared'));
      expect(await failing.open()).toBeUndefined();
      const taken = maker.open();
      failing.close();
      expect(await taken).toBeUndefined();
      const used = user.open();
      maker.publish(new Map([['n1', 'a reason']]));
      expect(await used).toEqual(new Map([['n1', 'a reason']]));
    }));

  test('makes room for later ones', () =>
    withImageFolder(async (folder) => {
      for (let i = 0; i < 20; i++) {
        const checkpoint = new Checkpoint(folder, String(i));
        await checkpoint.open();
        checkpoint.publish(new Map());
      }
      expect(readdirSync(folder).filter((name) => name !== 'volumes')).toHaveLength(8);
    }));

  test('is private, and does not survive a SIGKILL of ftest', async () => {
    const code = `import { withImageFolder } from '${new URL('image-folder.ts', import.meta.url)}';
      await withImageFolder((folder) => new Promise(() => process.stdout.write(folder)));`;
    const loader = fileURLToPath(new URL('../../../../dev/testing/typescript.js', import.meta.url));
    const child = spawn(process.execPath, ['--import', loader, '--input-type=module', '-e', code]);
    const folder = String(await once(child.stdout, 'data'));
    expect(statSync(folder).mode & 0o777).toBe(0o700);
    child.kill('SIGKILL');
    await expect.poll(() => existsSync(folder)).toBe(false);
  });
});

test("the front end accesses a machine's files only through its tape", () => {
  const folder = fileURLToPath(new URL('..', import.meta.url));
  // Function coverage and places read only executables, and must stay out of the tape.
  const usesOnlyRealFiles =
    /^(?:(?:checkpoint|functions|places)\/|(?:executable|launch|launcher|python-cache|runtime-defaults|supervisor)\.ts)|test/;
  const importsDirectAccess =
    /import (?!type )(?!\{ (?:(?:constants|type \w+),? )+\})[^;]*(?:'node:fs|file-tree\.ts)';/;
  const sources = readdirSync(folder, { recursive: true }).filter(
    (name) => name.endsWith('.ts') && !usesOnlyRealFiles.test(name),
  );
  const untaped = sources.filter((name) => {
    const text = readFileSync(`${folder}/${name}`, 'utf8');
    return importsDirectAccess.test(text) && name !== 'files/file-access.ts';
  });
  expect(untaped).toEqual([]);
});
