/**
 * Tests what is specific to the namespace runtime: each node's view of the file system, and cleanup when the harness
 * dies. If namespaces are unavailable, the tests are skipped with the reason on stderr.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { chmod, chown, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, describe, expect, test, vi } from 'vitest';
import type { NodePlan } from '../../../harness/systems/server-definition.ts';
import { bundle } from '../../testing/bundle.ts';
import { namespaceRunsOf, whyNoNamespaces } from '../../testing/namespaces.ts';
import { runUntil } from '../../testing/run-until.ts';
import { programWith, tinyRegister } from '../../testing/tiny-register.ts';
import { linkOf, listRuns, removeOrphans, removeRun } from './leftovers.ts';
import { neededPrograms } from './prerequisites.ts';
import { namespaceRuntime } from './runtime.ts';

const lack = whyNoNamespaces;
if (lack !== undefined) process.stderr.write(`tests of the namespace runtime are skipped: they need ${lack}\n`);

afterEach(() => void vi.restoreAllMocks());

describe.skipIf(lack !== undefined)('in namespaces', () => {
  /** Runs nodes that execute `lines` at startup, and returns their logs. */
  async function logOf(lines: string, plan: Partial<NodePlan>, nodes = 1): Promise<readonly string[]> {
    const system = tinyRegister({
      plan: ({ id }) => ({
        command: ['node', '-e', programWith(lines), id, 'n1', 'sound'],
        volumes: ['/data'],
        ...plan,
      }),
    });
    const runtime = () => namespaceRuntime({ program: 'none' });
    const { seen, stats } = await runUntil(system, { runtime, spec: { runtime: 'namespace', nodes } });
    expect(stats.ok).toBeGreaterThan(0);
    return seen.logs;
  }

  afterEach(async () => expect(await namespaceRunsOf((pid) => pid === process.pid)).toEqual(new Set()));

  test('nodes resolve each other by host name and cannot change their network', async () => {
    const logs = await logOf(
      `console.log(require('os').hostname(), process.cwd());
      require('dns').lookup('n2', (error, address) => console.log('n2 is', address));
      console.log(require('child_process').spawnSync('ip', ['link', 'set', 'eth0', 'down']).status);`,
      {},
      2,
    );
    expect(logs).toEqual(expect.arrayContaining([`n1: n1 ${process.cwd()}`, `n2: n2 ${process.cwd()}`, 'n1: 2']));
    expect(logs).toContainEqual(expect.stringMatching(/^n1: n2 is (10|172|192)\.\d+\.\d+\.3$/));
  });

  test('volumes are mounted at their planned paths, are owned by the user, and leave no mount points behind', async () => {
    const volumes = ['/data', '/ftest none/deep', join(tmpdir(), "ftest-it's"), '/var/run/ftest-none'];
    const logs = await logOf(
      `for (const folder of ${JSON.stringify(volumes)}) require('fs').writeFileSync(folder + '/file', 'text');
      console.log(process.getuid(), process.getgid(), process.env.WORD, process.cwd());
      console.log(require('fs').readdirSync('/').includes('etc'), require('fs').readdirSync('/data').join());`,
      { volumes, user: '1234:5678', environment: { WORD: 'a=b c' }, workingFolder: '/data' },
    );
    expect(logs).toEqual(expect.arrayContaining(['n1: 1234 5678 a=b c /data', 'n1: true file']));
    for (const folder of [...volumes, '/ftest none']) expect(existsSync(folder), folder).toBe(false);
  });

  test('under sudo, nodes run as the invoking user if that user owns the working folder', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'ftest-caller-'));
    await chown(folder, 65_534, 65_534);
    await chmod(folder, 0o755);
    vi.spyOn(process, 'cwd').mockReturnValue(folder);
    vi.stubEnv('SUDO_UID', '65534');
    vi.stubEnv('SUDO_GID', '65534');
    const lines = 'console.log(process.getuid(), process.env.HOME !== process.env.OLD_HOME);';
    const environment = { OLD_HOME: process.env.HOME ?? '' };
    expect(await logOf(lines, { environment })).toContain('n1: 65534 true');
    vi.stubEnv('SUDO_UID', '1');
    expect(await logOf(lines, { environment })).toContain('n1: 0 false');
    vi.unstubAllEnvs();
    await rm(folder, { recursive: true });
  });

  test('a node that cannot start reports the reason', async () => {
    await expect(logOf('', { command: ['ftest-none'] })).rejects.toThrow(
      /^n1 .*code 127.*\n.*ftest-none.* No such file/,
    );
    await expect(logOf('', { user: 'ftest-nobody' })).rejects.toThrow(/ftest-nobody.*no such user/);
    const image = { programs: [{ name: 'ftest-none', debianPackage: 'none-server' }] };
    await expect(logOf('', { image })).rejects.toThrow(/ftest-none.*apt-get install none-server$/);
  });

  test('a killed harness leaves only a folder, which the next run removes', async () => {
    const [harness, puppets] = [
      await bundle('runtime/testing/paused-harness.ts'),
      await bundle('runtime/testing/puppet-node.ts'),
    ];
    const folder = await mkdtemp(join(tmpdir(), 'ftest-killed-'));
    const killed = spawn(process.execPath, [harness.path, puppets.path, 'namespace'], {
      env: { ...process.env, TMPDIR: folder },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await once(killed.stdout, 'data');
    vi.stubEnv('TMPDIR', folder);
    const [run] = (await listRuns()).keys();
    const link = `/sys/class/net/${linkOf(run as string)}`;
    expect([existsSync(link), await removeOrphans()]).toEqual([true, 0]);
    killed.kill('SIGKILL');
    while (processesWith(`TMPDIR=${folder}`) > 0 || existsSync(link)) await sleep(10);
    expect(await removeOrphans()).toBe(1);
    vi.unstubAllEnvs();
    expect(readdirSync(folder)).toEqual([]);
    await rm(folder, { recursive: true });
    for (const each of [harness, puppets]) await each.remove();
  });
});

/** Counts the processes whose environment contains `words`. */
const processesWith = (words: string): number =>
  readdirSync('/proc').filter((name) => {
    try {
      return /^\d+$/.test(name) && readFileSync(`/proc/${name}/environ`, 'utf8').includes(words);
    } catch {
      return false;
    }
  }).length;

test('a kernel that forbids unprivileged namespaces is reported, with alternatives', async () => {
  vi.spyOn(process, 'getuid').mockReturnValue(1000);
  const folder = await mkdtemp(join(tmpdir(), 'ftest-refusing-'));
  const refusing = '#!/bin/sh\necho not permitted >&2\nexit 1\n';
  for (const name of Object.keys(neededPrograms)) await writeFile(join(folder, name), refusing, { mode: 0o755 });
  vi.stubEnv('PATH', folder);
  await expect(namespaceRuntime({ program: 'none' })).rejects.toThrow(/needs root.*not permitted.*--runtime process/);
  vi.unstubAllEnvs();
  await rm(folder, { recursive: true });
});

test('an invalid run id removes nothing', async () => {
  for (const name of ['', '..', '../x', 'x/../../..']) expect(await removeRun(name), name).toBe(false);
});
