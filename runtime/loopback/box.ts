/**
 * What a node's program runs in as a plain process of this machine: a process group, and folders of its own.
 *
 * Fault model: a kill and a pause reach all that the program has started, wherever process-list.ts finds it; `slow` reaches
 * the group alone. Where something has escaped a fault, the run ends, and says so.
 */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { DamagedFile, FileDamage } from '../../harness/fault.ts';
import type { ContainerPlan } from '../../harness/systems/container-system.ts';
import { RuntimeFailed } from '../failure.ts';
import { damageFileIn } from '../os/damage.ts';
import { exitCodeOf, followOutput } from '../os/program.ts';
import type { Reaper } from '../os/reaper.ts';
import type { Attached } from '../os/shell.ts';
import { Throttle } from '../os/throttle.ts';
import type { Box, BoxState } from '../pods/box.ts';
import { filesToWrite } from '../third-party/planned-files.ts';
import { type Family, type ListedProcess, processesOf } from './process-list.ts';

/** A signal takes effect within milliseconds; a process that the kernel is busy with, not before. */
const signalTimeoutMs = 30_000;
const lookAgainMs = 5;

export interface LoopbackBoxOptions {
  /** Of the node. */
  readonly id: string;
  readonly command: readonly string[];
  readonly plan: Pick<ContainerPlan, 'environment' | 'workingFolder' | 'volumes' | 'files'>;
  readonly reaper: Reaper;
  /** Called after a kill and a pause: rejects where something of the node has escaped them. */
  checkReach?(): Promise<void>;
}

export class LoopbackBox implements Box {
  readonly #options: LoopbackBoxOptions;
  readonly #throttle = new Throttle(() => (this.#paused ? undefined : { signal: (name) => this.#signalGroup(name) }));
  /** Of this life. */
  #family: Family | undefined;
  #code: Promise<number> = Promise.resolve(0);
  #isFirst = true;
  #paused = false;
  #begin: () => void = () => {};

  constructor(options: LoopbackBoxOptions) {
    this.#options = options;
  }

  /** All that run in it now. */
  async listProcesses(): Promise<readonly ListedProcess[]> {
    return this.#family === undefined ? [] : processesOf(this.#family);
  }

  async create(): Promise<void> {
    for (const folder of this.#options.plan.volumes ?? []) await mkdir(folder, { recursive: true });
  }

  attach(line: (line: string) => void): Promise<Attached> {
    const ended = new Promise<void>((resolve) => {
      this.#begin = () => this.#run(line, resolve);
    });
    return Promise.resolve({ write() {}, ended });
  }

  async start(): Promise<void> {
    for (const { path, text, secret } of filesToWrite(this.#options.plan, this.#isFirst)) {
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, text, secret ? { mode: 0o600 } : {});
    }
    this.#isFirst = false;
    this.#begin();
  }

  async kill(): Promise<void> {
    const family = this.#family;
    // Else the throttle would wake what is to stand still.
    this.#paused = true;
    if (family !== undefined) await this.#end(family);
    this.#paused = false;
  }

  wait(): Promise<number> {
    return this.#code;
  }

  async pause(): Promise<void> {
    this.#paused = true;
    if (this.#family === undefined) return;
    await this.#tell(this.#family, 'SIGSTOP', 'paused', ({ isStopped }) => isStopped);
    await this.#options.checkReach?.();
  }

  async resume(): Promise<void> {
    if (this.#family !== undefined) await this.#tell(this.#family, 'SIGCONT', 'resumed', ({ isStopped }) => !isStopped);
    this.#paused = false;
  }

  async state(): Promise<BoxState> {
    const all = await this.listProcesses();
    const running = all.length > 0;
    const paused = running && this.#paused && all.every(({ isStopped }) => isStopped);
    return { running, paused, words: paused ? 'paused' : running ? 'running' : 'down' };
  }

  async limitCpu(percent: number): Promise<void> {
    this.#throttle.set(percent);
    // At its end too: they may have left meanwhile.
    const group = this.#family?.group;
    if ((await this.listProcesses()).every((each) => each.group === group)) return;
    throw new RuntimeFailed(
      `${this.#options.id} has processes outside its process group, which \`slow\` does not reach: leave it out, or add --runtime namespace or docker`,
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

  #run(line: (line: string) => void, ended: () => void): void {
    const { command, plan, reaper } = this.#options;
    const [name, ...args] = command;
    const mark = randomUUID();
    const program = spawn(name as string, args, {
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...plan.environment, FTEST_NODE: mark },
      cwd: plan.workingFolder,
    });
    const { pid } = program;
    const family = pid === undefined ? undefined : { group: pid, mark: `FTEST_NODE=${mark}` };
    this.#family = family;
    if (pid !== undefined) reaper.watch(pid);
    const endLines = followOutput(program, line);
    this.#code = new Promise((resolve) => {
      program.on('error', (error) => {
        line(error.message);
        resolve(127);
      });
      program.on('exit', (code, signal) => {
        // What it had started ends with it, as in a container.
        const remains = this.#end(family as Family);
        resolve(remains.then(() => exitCodeOf(code, signal)));
      });
    });
    // Whoever waits for the code hears of a failure.
    const over = this.#code.catch(() => {});
    program.on('close', async () => {
      endLines();
      await over;
      if (pid !== undefined) reaper.forget(pid);
      if (this.#family === family) this.#family = undefined;
      ended();
    });
  }

  #signalGroup(signal: Signal): void {
    if (this.#family !== undefined) send(-this.#family.group, signal);
  }

  async #end(family: Family): Promise<void> {
    // Who stands still starts nobody, and stays the parent by whom others are found.
    const isStill = ({ isStopped, isInKernel }: ListedProcess, isTold: boolean): boolean =>
      isStopped || (isInKernel && isTold);
    const pids = await this.#tell(family, 'SIGSTOP', 'killed', isStill);
    await this.#tell({ ...family, pids }, 'SIGKILL', 'killed', () => false);
    await this.#options.checkReach?.();
  }

  /**
   * Sends a signal to all of a family, those that come to light meanwhile too, until each is as it should be, or has ended.
   * Resolves with who got it.
   */
  async #tell(
    family: Family,
    signal: Signal,
    what: string,
    isSo: (each: ListedProcess, isTold: boolean) => boolean,
  ): Promise<ReadonlySet<number>> {
    const told = new Set<number>();
    const due = performance.now() + signalTimeoutMs;
    for (;;) {
      const late = (await processesOf(family)).filter((each) => !isSo(each, told.has(each.pid)));
      if (late.length === 0) return told;
      if (performance.now() > due) throw new RuntimeFailed(`${this.#options.id} was to be ${what}, and is not`);
      for (const { pid } of late) {
        send(pid, signal);
        told.add(pid);
      }
      await sleep(lookAgainMs);
    }
  }
}

type Signal = 'SIGKILL' | 'SIGSTOP' | 'SIGCONT';

/** @param to a process, or a group where it is negative. */
function send(to: number, signal: Signal): void {
  try {
    process.kill(to, signal);
  } catch (error) {
    // All have ended. Of a group of which only the remains are left, macOS says that it may not be told.
    if (!['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}
