/** Runs the program of a plan on a simulated machine, across its incarnations. */
import type { DamagedFile, FileDamage } from '../../../../harness/fault.ts';
import type { ContainerPlan } from '../../../../harness/systems/container-system.ts';
import { LineSplitter } from '../../../host/wire.ts';
import type { Attach } from '../../../real/os/shell.ts';
import type { Sandbox, SandboxState } from '../../../real/pods/sandbox.ts';
import { filesToWrite } from '../../../real/third-party/planned-files.ts';
import { diskOf } from '../fs/machine-disk.ts';
import type { Machine } from '../incarnation.ts';
import { type Launch, Program } from '../programs/program.ts';
import { runAs } from '../running.ts';
import { withoutSimulatorFrames } from '../stack-traces.ts';
import { launchOf } from './launch.ts';

const logLineLengthMax = 1024 * 1024;

export class SimulatedSandbox implements Sandbox {
  readonly #machine: Machine;
  readonly #plan: ContainerPlan;
  readonly #launch: Omit<Launch, 'output' | 'exited'>;
  #program: Program | undefined;
  #streams: Pick<Launch, 'output' | 'exited'> | undefined;
  #exited = Promise.resolve(0);

  constructor(machine: Machine, plan: ContainerPlan) {
    this.#machine = machine;
    this.#plan = plan;
    this.#launch = runAs(undefined, () => launchOf(machine.id, plan));
  }

  get file(): string {
    return this.#launch.file;
  }

  async create(): Promise<void> {
    const disk = diskOf(this.#machine);
    // The caller expects a new sandbox to run at full speed, even if an upgrade replaces a slowed one.
    this.#machine.speedPercent = 100;
    for (const volume of this.#plan.volumes ?? []) disk.addVolume(volume);
    disk.onPowerFailure.add(() => void this.kill());
  }

  readonly attach: Attach = async (line) => {
    const { harness } = this.#machine.world;
    const log = (text: string): void => {
      const filtered = withoutSimulatorFrames(text);
      if (filtered !== '' || text === '') runAs(harness, () => line(filtered));
    };
    const splitters = [1, 2].map(() => new LineSplitter(log, logLineLengthMax));
    this.#exited = new Promise((resolve) => {
      this.#streams = {
        output: (fd, bytes) => splitters[fd - 1]?.push(bytes),
        exited(code) {
          for (const splitter of splitters) splitter.end();
          resolve(code);
        },
      };
    });
    return { write() {}, ended: this.#exited.then(() => {}) };
  };

  async start(): Promise<void> {
    for (const { path, text } of filesToWrite(this.#plan, this.#program === undefined)) {
      diskOf(this.#machine).writeDurably(path, Buffer.from(text));
    }
    this.#machine.hasPower = true;
    this.#program = new Program(this.#machine, { ...this.#launch, ...this.#streams! });
  }

  async kill(): Promise<void> {
    this.#program?.signal('SIGKILL');
  }

  wait(): Promise<number> {
    return this.#exited;
  }

  async pause(): Promise<void> {
    if (this.#program?.isAlive) this.#program.pause();
  }

  async resume(): Promise<void> {
    this.#program?.resume();
  }

  async state(): Promise<SandboxState> {
    const running = this.#program?.isAlive ?? false;
    const paused = running && this.#program?.backlog !== undefined;
    return { running, paused, summary: paused ? 'paused' : running ? 'running' : 'exited' };
  }

  async limitCpu(percent: number): Promise<void> {
    this.#machine.speedPercent = percent;
  }

  async damage(fault: FileDamage): Promise<DamagedFile | undefined> {
    return diskOf(this.#machine).damage(fault);
  }
}
