/** Tests Docker cleanup after killed runs, and `ftest doctor`. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { runsOf, whyNoDocker } from '../../runtime/testing/docker.ts';
import { ftest, temporaryFolder } from '../testing/ftest.ts';
import { ftestHere } from '../testing/here.ts';
import { interruptAgain } from '../testing/second-interrupt.ts';

const cwd = temporaryFolder();
/** Whether the process is a child of this one. */
function isOwnChild(pid: number): boolean {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ')[1] === String(process.pid);
  } catch {
    return false;
  }
}

const nowhere = { DOCKER_HOST: 'unix:///nonexistent/docker.sock' };

describe.skipIf(whyNoDocker !== undefined)('ftest --runtime docker', () => {
  const docker = ['raft', '--runtime', 'docker', '--nodes', '1', '--rate', '20', '--no-report'];
  const faults = ['--nemesis', 'pause', '--nemesis-interval', '0.5', '--time-limit', '600'];

  /**
   * Starts a run. Calls `act` once with the run's id after some ops have succeeded, and `stopping` when the run begins
   * to stop.
   */
  async function whileRunning(
    store: string,
    act: (run: string, kill: (signal: NodeJS.Signals) => void) => void,
    stopping: (kill: (signal: NodeJS.Signals) => void) => void = () => {},
  ) {
    let [acted, stops] = [false, false];
    return ftest([...docker, ...faults, '--store', store], {
      cwd,
      oneCore: true,
      onStderr: (text, kill) => {
        if (!stops && text.includes('stopping')) {
          stops = true;
          stopping(kill);
        }
        if (acted || !/ [1-9]\d* ok/.test(text)) return;
        acted = true;
        runsOf(isOwnChild).then(([run]) => act(run as string, kill), expect.fail);
      },
    });
  }

  test('a killed run leaves a checkable history, and the next run removes its resources', async () => {
    let run = '';
    const { signal } = await whileRunning('killed', (name, kill) => {
      run = name;
      kill('SIGKILL');
    });
    expect(signal).toBe('SIGKILL');
    expect(run).not.toBe('');
    const { stdout, code } = await ftestHere(['check', 'killed/latest', '--json'], { cwd });
    expect([code, JSON.parse(stdout).valid]).toEqual([0, true]);
    const next = await ftestHere([...docker, '--time-limit', '1', '--store', 'next'], { cwd, oneCore: true });
    // On a busy machine, a one-second run can be unknown.
    expect([0, 2], next.stderr).toContain(next.code);
    expect(await runsOf(() => true)).not.toContain(run);
  });

  test('ftest clean --run removes all resources of a run, even a live one', async () => {
    let cleaning: ReturnType<typeof ftest> | undefined;
    const run = await whileRunning('cleaned', (name, kill) => {
      // Otherwise the run would notice the first removal, and remove some of the resources itself.
      kill('SIGSTOP');
      cleaning = ftestHere(['clean', '--run', name, '--json'], { cwd }).finally(() => kill('SIGCONT'));
    });
    expect(run.code).toBe(255);
    expect(run.stderr).toMatch(/ftest: .*(exited|ended|could not)/);
    const { stdout, code } = (await cleaning) as Awaited<ReturnType<typeof ftest>>;
    expect(code).toBe(0);
    expect(JSON.parse(stdout)).toEqual({ containers: 2, volumes: 1, networks: 1, images: 0, clusters: 0, folders: 0 });
  });

  test('a second Ctrl-C exits immediately, and the resources are still removed', async () => {
    let run = '';
    const interrupt = (name: string, kill: (signal: NodeJS.Signals) => void) => {
      run = name;
      kill('SIGINT');
    };
    const { code } = await whileRunning('twice', interrupt, (kill) => void interruptAgain(kill));
    expect(code).toBe(130);
    while ((await runsOf(() => true)).has(run)) await new Promise((resolve) => setTimeout(resolve, 100));
  });

  test('ftest doctor reports Docker as usable', async () => {
    const { stdout, code } = await ftestHere(['doctor', '--json']);
    const { docker, findings, faults } = JSON.parse(stdout);
    expect([code, docker]).toEqual([0, true]);
    expect(findings.map(({ name }: { name: string }) => name)).toEqual(
      expect.arrayContaining(['docker', 'nft', 'tc', 'ldd', 'kernel: nftables', 'kernel: netem', 'etcd: etcd']),
    );
    expect(faults.find(({ nemesis }: { nemesis: string }) => nemesis === 'partition').refusals.docker).toBeNull();
  });
});

describe('if Docker is unreachable', () => {
  test('a run exits with 255 and gives the reason', async () => {
    const { code, stderr } = await ftest(['raft', '--runtime', 'docker', '--store', join(cwd, 'none')], {
      environment: nowhere,
    });
    expect(code).toBe(255);
    expect(stderr).toEqual(mentioning('Docker', 'ENOENT /nonexistent/docker.sock'));
  });

  test('ftest doctor exits with 1 and suggests a fix', async () => {
    const { code, stdout } = await ftest(['doctor'], { environment: nowhere });
    expect(code).toBe(1);
    expect(stdout).toMatch(/^ +docker +install Docker/m);
    expect(stdout).toMatch(/^ +runtimes +sim, process(?!, docker)/m);
  });
});
