/**
 * The sandbox of a node that runs several programs, such as a database and its supervisor. The programs share the
 * node's network and volumes. A fault affects either all of them or one by name. If one crashes, the others are killed
 * and its exit code becomes the node's.
 */

import type { DamagedFile, FileDamage } from '../../harness/spec/fault.ts';
import type { NodePlan } from '../../harness/systems/server-definition.ts';
import type { Attached } from '../os/shell.ts';
import { expectState, killedCode, type Processes, type Sandbox, type SandboxState } from '../pods/sandbox.ts';
import { filesOutsideVolumes } from './planned-files.ts';

interface NamedSandbox {
  /** The process's name in the plan. */
  readonly name: string;
  readonly sandbox: Sandbox;
}

export type PlanSandbox<ProgramSandbox> = { readonly sandbox: Sandbox; readonly first: ProgramSandbox };

/**
 * Creates the sandbox for a plan.
 *
 * @param make Creates the sandbox for one program. The first one also sets up the shared files.
 */
export function sandboxForPlan<ProgramSandbox extends Sandbox>(
  plan: NodePlan,
  make: (plan: NodePlan, name: string | undefined, isFirst: boolean) => ProgramSandbox,
): PlanSandbox<ProgramSandbox> {
  const { processes, ...shared } = plan;
  if (processes === undefined) {
    const first = make(plan, undefined, true);
    return { sandbox: first, first };
  }
  const outsideVolumes = new Set(filesOutsideVolumes(plan));
  const unsharedFiles = Object.fromEntries(
    Object.entries(plan.files ?? {}).filter(([path]) => outsideVolumes.has(path)),
  );
  const parts = Object.entries(processes).map(([name, { command }], index) => {
    // Files on a shared volume are written only by the first program.
    const files = index === 0 ? plan.files : unsharedFiles;

    const program = { ...shared, command, ...(files === undefined ? {} : { files }) };
    return { name, sandbox: make(program, name, index === 0) };
  });
  return { sandbox: new SeveralPrograms(parts), first: (parts[0] as (typeof parts)[number]).sandbox };
}

/** A program and its active per-process fault, if any. */
interface Program extends NamedSandbox {
  fault?: 'killed' | 'paused' | undefined;
  /** Resolves when the program's current incarnation has exited and all its output has been read. */
  ended: Promise<void>;
}

class SeveralPrograms implements Sandbox {
  readonly processes: Processes;
  readonly #programs: readonly Program[];
  #onLine: (line: string) => void = () => {};
  /** The exit code of the program that crashed in this incarnation of the node. */
  #crashCode: number | undefined;
  #killed = false;
  #paused = false;
  #cpuPercent = 100;
  #allStarted: () => void = () => {};
  #resolveEnded: (ended: Promise<unknown>) => void = () => {};

  constructor(parts: readonly NamedSandbox[]) {
    this.#programs = parts.map((part) => ({ ...part, ended: Promise.resolve() }));
    this.processes = {
      kill: (name) => this.#killOne(name),
      pause: (name) => this.#pauseOne(name),
      startAll: () => this.#startKilled(),
      resumeAll: () => this.#resumePaused(),
    };
  }

  async create(): Promise<void> {
    for (const { sandbox } of this.#programs) await sandbox.create();
  }

  async remove(): Promise<void> {
    await this.#forAll(async (sandbox) => sandbox.remove?.());
  }

  async attach(onLine: (line: string) => void): Promise<Attached> {
    this.#onLine = onLine;
    this.#crashCode = undefined;
    this.#killed = false;
    this.#paused = false;
    const ended = new Promise<unknown>((resolve) => {
      this.#resolveEnded = resolve;
    }).then(() => {});
    const started = new Promise<void>((resolve) => {
      this.#allStarted = resolve;
    });
    for (const program of this.#programs) await this.#attach(program, started);
    return { write() {}, ended };
  }

  async start(): Promise<void> {
    for (const { sandbox } of this.#programs) await sandbox.start();
    this.#allStarted();
  }

  async kill(): Promise<void> {
    this.#killed = true;
    await this.#forAll((sandbox) => sandbox.kill());
    this.#resolveEnded(Promise.all(this.#programs.map(({ ended }) => ended)));
  }

  async terminate(): Promise<void> {
    await this.#resumePaused();
    // The first exit must not kill the programs that take longer.
    this.#killed = true;
    await this.#forAll(async (sandbox) => sandbox.terminate?.());
    this.#resolveEnded(Promise.all(this.#programs.map(({ ended }) => ended)));
  }

  async wait(): Promise<number> {
    const codes = await this.#forAll((sandbox) => sandbox.wait());
    return this.#crashCode ?? codes.find((code) => code !== killedCode) ?? killedCode;
  }

  async pause(): Promise<void> {
    this.#paused = true;
    await this.#forAll((sandbox) => sandbox.pause());
  }

  async resume(): Promise<void> {
    this.#paused = false;
    for (const program of this.#programsWith('paused')) program.fault = undefined;
    // A program that was killed individually is not paused. It restarts when that fault ends.
    await Promise.all(this.#programs.filter(({ fault }) => fault !== 'killed').map(({ sandbox }) => sandbox.resume()));
  }

  async state(): Promise<SandboxState> {
    const states = await this.#forAll((sandbox) => sandbox.state());
    const running = states.filter((state) => state.running);
    return {
      running: running.length > 0,
      paused: running.length > 0 && running.every((state) => state.paused),
      summary: this.#programs.map(({ name }, i) => `${name} ${states[i]?.summary}`).join(', '),
    };
  }

  async limitCpu(percent: number): Promise<void> {
    this.#cpuPercent = percent;
    await this.#forAll((sandbox) => sandbox.limitCpu(percent));
  }

  damage(fault: FileDamage): Promise<DamagedFile | undefined> {
    return (this.#programs[0] as Program).sandbox.damage(fault);
  }

  /** @param started Resolves once all programs have started and can be killed. */
  async #attach(program: Program, started: Promise<void>): Promise<void> {
    const { name, sandbox } = program;
    const { ended } = await sandbox.attach((text) => this.#onLine(`${name}: ${text}`));
    program.fault = undefined;
    program.ended = ended;
    const watch = async (): Promise<void> => {
      await ended;
      const isKilled = (): boolean => this.#killed || program.fault === 'killed' || program.ended !== ended;
      if (isKilled()) return;
      await started;
      const code = await sandbox.wait();
      if (!isKilled()) await this.#handleCrash(program, code);
    };
    // Report an error through the node's `ended` promise.
    watch().catch((error) => this.#resolveEnded(Promise.reject(error)));
  }

  async #handleCrash({ name }: Program, code: number): Promise<void> {
    this.#onLine(`${name} exited with code ${code}, which stops the node`);
    this.#crashCode = code;
    await this.kill();
  }

  async #killOne(name: string): Promise<boolean> {
    const program = this.#programs.find((each) => each.name === name);
    if (program === undefined || program.fault === 'killed') return false;
    program.fault = 'killed';
    await program.sandbox.kill();
    const code = await program.sandbox.wait();
    if (code !== killedCode) {
      await this.#handleCrash(program, code);
      return false;
    }
    await expectState(program.sandbox, `the process ${name}`, 'killed');
    return true;
  }

  async #startKilled(): Promise<void> {
    for (const program of this.#programsWith('killed')) {
      await program.ended;
      await this.#attach(program, Promise.resolve());
      await program.sandbox.start();
      if (this.#cpuPercent !== 100) await program.sandbox.limitCpu(this.#cpuPercent);
      if (this.#paused) await program.sandbox.pause();
    }
  }

  async #pauseOne(name: string): Promise<boolean> {
    const program = this.#programs.find((each) => each.name === name);
    if (program === undefined || program.fault !== undefined) return false;
    program.fault = 'paused';
    await program.sandbox.pause();
    return (await expectState(program.sandbox, `the process ${name}`, 'paused')).running;
  }

  async #resumePaused(): Promise<void> {
    for (const program of this.#programsWith('paused')) {
      program.fault = undefined;
      if (this.#paused) continue;
      await program.sandbox.resume();
      await expectState(program.sandbox, `the process ${program.name}`, 'resumed');
    }
  }

  #programsWith(wantedFault: Program['fault']): readonly Program[] {
    return this.#programs.filter(({ fault }) => fault === wantedFault);
  }

  #forAll<Value>(action: (sandbox: Sandbox) => Promise<Value>): Promise<readonly Value[]> {
    return Promise.all(this.#programs.map(({ sandbox }) => action(sandbox)));
  }
}
