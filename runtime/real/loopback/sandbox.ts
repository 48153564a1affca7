/**
 * Runs a node's program as a plain local process, with its own process group and folders.
 *
 * Fault model: a kill or pause reaches every descendant that process-list.ts can find, while `slow` reaches only the
 * process group. If a process escapes a fault, the run ends with an error.
 */

import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { chmod, lchown, mkdir, readdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import type { DamagedFile, FileDamage } from '../../../harness/spec/fault.ts';
import type { NodePlan } from '../../../harness/systems/server-definition.ts';
import { damageFileIn } from '../../os/damage.ts';
import { exitCodeOf, followOutput } from '../../os/program.ts';
import type { Reaper } from '../../os/reaper.ts';
import type { Attached } from '../../os/shell.ts';
import { Throttle } from '../../os/throttle.ts';
import type { Sandbox, SandboxState } from '../../pods/sandbox.ts';
import { filesToWrite } from '../../servers/planned-files.ts';
import { type ListedProcess, type ProcessFamily, processesOf } from './process-list.ts';

/** A signal normally takes effect within milliseconds, but not while the process is blocked in the kernel. */
const signalTimeoutMs = 30_000;
const pollIntervalMs = 5;

export interface LoopbackSandboxOptions {
  /** The node's id. */
  readonly id: string;
  readonly command: readonly string[];
  readonly plan: Pick<NodePlan, 'environment' | 'workingFolder' | 'volumes' | 'files' | 'user'>;
  readonly reaper: Reaper;
  /** Called after each kill and pause. Rejects if one of the node's processes escaped. */
  checkNoneEscaped?(): Promise<void>;
}

export class LoopbackSandbox implements Sandbox {
  readonly #options: LoopbackSandboxOptions;
  readonly #throttle = new Throttle(() => (this.#paused ? undefined : { signal: (name) => this.#signalGroup(name) }));
  /** The processes of the current incarnation. */
  #family: ProcessFamily | undefined;
  #exitCode: Promise<number> = Promise.resolve(0);
  #isFirstStart = true;
  #paused = false;
  #spawn: () => void = () => {};

  constructor(options: LoopbackSandboxOptions) {
    this.#options = options;
  }

  async listProcesses(): Promise<readonly ListedProcess[]> {
    return this.#family === undefined ? [] : processesOf(this.#family);
  }

  async create(): Promise<void> {
    for (const folder of this.#options.plan.volumes ?? []) {
      await mkdir(folder, { recursive: true });
      await this.giveToUser(folder);
    }
  }

  /** The plan's user applies only if ftest runs as root. */
  get #identity(): { readonly uid: number; readonly gid: number } | undefined {
    const [uid, gid = 0] = this.#options.plan.user?.split(':').map(Number) ?? [];
    return uid === undefined || process.getuid?.() !== 0 ? undefined : { uid, gid };
  }

  /** Makes the plan's user the owner of a volume in the run's folder. */
  async giveToUser(volume: string): Promise<void> {
    const identity = this.#identity;
    if (identity === undefined) return;
    await chmod(dirname(volume), 0o711);
    const names = ['', ...(await readdir(volume, { recursive: true }))];
    await Promise.all(names.map((name) => lchown(join(volume, name), identity.uid, identity.gid)));
  }

  attach(onLine: (line: string) => void): Promise<Attached> {
    const ended = new Promise<void>((resolve) => {
      this.#spawn = () => this.#run(onLine, resolve);
    });
    return Promise.resolve({ write() {}, ended });
  }

  async start(): Promise<void> {
    for (const { path, text, secret } of filesToWrite(this.#options.plan, this.#isFirstStart)) {
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, text, secret ? { mode: 0o600 } : {});
    }
    this.#isFirstStart = false;
    this.#spawn();
  }

  async kill(): Promise<void> {
    const family = this.#family;
    // Keep the throttle from resuming the processes while they are being stopped.
    this.#paused = true;
    if (family !== undefined) await this.#killFamily(family);
    this.#paused = false;
  }

  async terminate(): Promise<void> {
    if (this.#family !== undefined) send(this.#family.group, 'SIGTERM');
  }

  wait(): Promise<number> {
    return this.#exitCode;
  }

  async pause(): Promise<void> {
    this.#paused = true;
    if (this.#family === undefined) return;
    await this.#signalAll(this.#family, 'SIGSTOP', 'paused', ({ isStopped }) => isStopped);
    await this.#options.checkNoneEscaped?.();
  }

  async resume(): Promise<void> {
    if (this.#family !== undefined)
      await this.#signalAll(this.#family, 'SIGCONT', 'resumed', ({ isStopped }) => !isStopped);
    this.#paused = false;
  }

  async state(): Promise<SandboxState> {
    const all = await this.listProcesses();
    const running = all.length > 0;
    const paused = running && this.#paused && all.every(({ isStopped }) => isStopped);
    return { running, paused, summary: paused ? 'paused' : running ? 'running' : 'down' };
  }

  async limitCpu(percent: number): Promise<void> {
    this.#throttle.set(percent);
    // Check even when the limit is lifted, because a process may have left the group in the meantime.
    const group = this.#family?.group;
    if ((await this.listProcesses()).every((each) => each.group === group)) return;
    throw new RuntimeFailed(
      `${this.#options.id} has processes outside its process group, which \`slow\` cannot reach: omit that fault, or use --runtime namespace or docker`,
    );
  }

  damage(fault: FileDamage): Promise<DamagedFile | undefined> {
    const { id, plan } = this.#options;
    return damageFileIn(
      (plan.volumes ?? []).map((folder) => ({ source: folder, folder })),
      id,
      fault,
    );
  }

  #run(onLine: (line: string) => void, ended: () => void): void {
    const { command, plan, reaper } = this.#options;
    const [name, ...args] = command;
    const marker = randomUUID();
    const program = spawn(name as string, args, {
      ...this.#identity,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...plan.environment, FTEST_NODE: marker },
      cwd: plan.workingFolder,
    });
    const { pid } = program;
    const family = pid === undefined ? undefined : { group: pid, marker: `FTEST_NODE=${marker}` };
    this.#family = family;
    if (pid !== undefined) reaper.watch(pid);
    const flushLines = followOutput(program, onLine);
    this.#exitCode = new Promise((resolve) => {
      program.on('error', (error) => {
        onLine(error.message);
        resolve(127);
      });
      program.on('exit', (code, signal) => {
        // Kill the program's descendants when it exits, as a container would.
        const cleanup = this.#killFamily(family as ProcessFamily);
        resolve(cleanup.then(() => exitCodeOf(code, signal)));
      });
    });
    // A failure is reported to the caller of `wait`.
    const exited = this.#exitCode.catch(() => {});
    program.on('close', async () => {
      flushLines();
      await exited;
      if (pid !== undefined) reaper.forget(pid);
      if (this.#family === family) this.#family = undefined;
      ended();
    });
  }

  #signalGroup(signal: Signal): void {
    if (this.#family !== undefined) send(-this.#family.group, signal);
  }

  async #killFamily(family: ProcessFamily): Promise<void> {
    // Stop all processes first. A stopped process cannot fork, and its children can still be found through it.
    const isHalted = ({ isStopped, isInKernel }: ListedProcess, isSignaled: boolean): boolean =>
      isStopped || (isInKernel && isSignaled);
    const pids = await this.#signalAll(family, 'SIGSTOP', 'killed', isHalted);
    await this.#signalAll({ ...family, pids }, 'SIGKILL', 'killed', () => false);
    await this.#options.checkNoneEscaped?.();
  }

  /**
   * Signals all processes in a family, including newly found ones, until each satisfies `matches` or has exited. Resolves
   * with the pids that were signaled.
   */
  async #signalAll(
    family: ProcessFamily,
    signal: Signal,
    action: string,
    matches: (each: ListedProcess, isSignaled: boolean) => boolean,
  ): Promise<ReadonlySet<number>> {
    const signaled = new Set<number>();
    const deadlineMs = performance.now() + signalTimeoutMs;
    for (;;) {
      const remaining = (await processesOf(family)).filter((each) => !matches(each, signaled.has(each.pid)));
      if (remaining.length === 0) return signaled;
      if (performance.now() > deadlineMs)
        throw new RuntimeFailed(`${this.#options.id} could not be ${action} within ${signalTimeoutMs / 1000} s`);
      for (const { pid } of remaining) {
        send(pid, signal);
        signaled.add(pid);
      }
      await sleep(pollIntervalMs);
    }
  }
}

type Signal = 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT';

/** @param to A pid, or a negated process group id. */
function send(to: number, signal: Signal): void {
  try {
    process.kill(to, signal);
  } catch (error) {
    // The processes have exited. macOS returns EPERM for a group that contains only zombies.
    if (!['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}
