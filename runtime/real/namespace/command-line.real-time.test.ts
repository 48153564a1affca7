/** Tests file ownership and cleanup when nodes run as local processes. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { ftest, program, temporaryFolder } from '../../../cli/testing/ftest.ts';
import { ftestHere } from '../../../cli/testing/here.ts';
import { interruptAgain } from '../../../cli/testing/second-interrupt.ts';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { namespaceRunsOf, whyNoNamespaces } from '../../testing/namespaces.ts';

const cwd = temporaryFolder();
const line = ['raft', '--runtime', 'namespace', '--nodes', '2', '--rate', '20'];
const isMissing = whyNoNamespaces !== undefined;

const caller = { uid: 65_534, gid: 65_534 };
/** Whether an unprivileged user can run this checkout. */
const canRead =
  process.getuid?.() === 0 && spawnSync(process.execPath, [fileURLToPath(program), '--version'], caller).status === 0;

test.skipIf(isMissing || !canRead)('under sudo, output files belong to the calling user', async () => {
  chownSync(cwd, caller.uid, caller.gid);
  const environment = { SUDO_UID: String(caller.uid), SUDO_GID: String(caller.gid) };
  const { code, stderr } = await ftest([...line, '--time-limit', '1', '--junit', 'junit.xml'], { cwd, environment });
  // On a busy machine, a one-second run can be unknown.
  expect([0, 2], stderr).toContain(code);
  const written = readdirSync(cwd, { recursive: true }).map(String);
  expect(written).toEqual(expect.arrayContaining(['junit.xml', join('store', 'latest')]));
  for (const path of written) expect(statSync(join(cwd, path)).uid, path).toBe(caller.uid);
});

test.skipIf(isMissing)('a second Ctrl-C exits immediately, and the namespaces are still removed', async () => {
  // Ignore the leftovers of unrelated runs.
  const before = await namespaceRunsOf((pid) => !isAlive(pid));
  let interrupts = 0;
  const { code } = await ftest([...line, '--time-limit', '600', '--nemesis', 'pause', '--no-report'], {
    cwd,
    onStderr: (text, kill) => {
      if (interrupts === 0 ? !/ [1-9]\d* ok/.test(text) : !text.includes('stopping')) return;
      if (++interrupts === 1) kill('SIGINT');
      else if (interrupts === 2) void interruptAgain(kill);
    },
  });
  expect(code).toBe(130);
  const left = async () => [...(await namespaceRunsOf((pid) => !isAlive(pid)))].filter((run) => !before.has(run));
  while ((await left()).length > 0) await new Promise((resolve) => setTimeout(resolve, 50));
});

/** Whether the kernel allows unprivileged user namespaces. */
const mayBeRoot =
  canRead && !isMissing && spawnSync('unshare', ['--user', '--map-root-user', '--net', 'true'], caller).status === 0;

/**
 * Runs ftest as an unprivileged user, kills it, and runs it again. Returns the second exit code and the leftovers after
 * each run.
 */
async function killed(folder: string, ...words: readonly string[]) {
  const run = (timeLimit: string) =>
    spawn(
      process.execPath,
      [fileURLToPath(program), ...words, '--no-report', '--nemesis', 'partition', '--time-limit', timeLimit],
      {
        ...caller,
        cwd: folder,
        env: { ...process.env, TMPDIR: join(folder, 'tmp') },
        stdio: ['ignore', 'ignore', 'pipe'],
      },
    );
  for (const path of [cwd, folder, join(folder, 'tmp')]) {
    mkdirSync(path, { recursive: true });
    chownSync(path, caller.uid, caller.gid);
  }
  const first = run('600');
  let said = '';
  for await (const text of first.stderr) {
    said += text;
    if (/ [1-9]\d* ok/.test(said)) break;
  }
  expect(said).toContain(' ok');
  first.kill('SIGKILL');
  while (livingWith(`TMPDIR=${join(folder, 'tmp')}`) > 0) await new Promise((resolve) => setTimeout(resolve, 20));
  const left = readdirSync(join(folder, 'tmp'));
  const next = run('1');
  next.stderr.resume();
  const [code] = await once(next, 'close');
  return { left, code, leftThen: readdirSync(join(folder, 'tmp')) };
}

test.skipIf(!mayBeRoot)('without root, partitions work and a killed run leaves only a folder behind', async () => {
  const { left, code, leftThen } = await killed(join(cwd, 'networks'), ...line);
  expect(left).toHaveLength(1);
  // On a busy machine, a one-second run can be unknown.
  expect([0, 2]).toContain(code);
  expect(leftThen).toEqual([]);
});

test.skipIf(!canRead)('a killed run of plain processes leaves nothing behind', async () => {
  const folder = join(cwd, 'plain');
  mkdirSync(folder);
  const server = fileURLToPath(new URL('../../../cli/testing/http-register.js', import.meta.url));
  await ftestHere(['init', '--command', `${shellWord(process.execPath)} ${shellWord(server)}`], { cwd: folder });
  const { left, code, leftThen } = await killed(folder, 'my-service', '--rate', '20', '--settle', '0.5');
  expect([0, 2]).toContain(code);
  expect([left, leftThen]).toEqual([[], []]);
});

/** Counts the processes whose environment contains the text. */
const livingWith = (words: string): number =>
  readdirSync('/proc').filter((name) => {
    try {
      return /^\d+$/.test(name) && readFileSync(`/proc/${name}/environ`, 'utf8').includes(words);
    } catch {
      return false;
    }
  }).length;

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
