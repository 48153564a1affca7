/** Runs the program of a plan on a simulated machine, across its incarnations. */

import { constants } from 'node:os';
import { PostgresLogMask } from '../../../../application/credentials/sql-secrets.ts';
import type { DamagedFile, FileDamage } from '../../../../harness/spec/fault.ts';
import type { NodePlan } from '../../../../harness/systems/server-definition.ts';
import type { CommandEnding, RunningCommand } from '../../../compose/command-runner.ts';
import { LineSplitter } from '../../../host/wire.ts';
import { serverOf } from '../../../installed.ts';
import type { Attach } from '../../../os/shell.ts';
import type { Sandbox, SandboxState } from '../../../pods/sandbox.ts';
import { filesToWrite } from '../../../servers/planned-files.ts';
import { Container } from '../../linux/containers/container.ts';
import { NativeDisk } from '../../linux/files/disk.ts';
import { nativeLaunchOf } from '../../linux/launch.ts';
import { NativeProgram } from '../../linux/program.ts';
import type { SimulatedDisk } from '../../machine/files/simulated-disk.ts';
import type { Machine } from '../../machine/incarnation.ts';
import { recorderOf } from '../../machine/network/traffic.ts';
import { runAs } from '../../machine/running.ts';
import { withoutSimulatorFrames } from '../../machine/stack-traces.ts';
import type { Streams } from '../../machine/streams.ts';
import { Program } from '../../nodejs/programs/program.ts';
import { launchOf } from './launch.ts';

const logLineLengthMax = 1024 * 1024;

/** A shell exits with this code if it cannot find a program. */
const notFoundCode = 127;

function signalNumberOf(name = 'SIGTERM'): number {
  const signals: Readonly<Record<string, number>> = constants.signals;
  return Number(name) || (signals[name] ?? signals[`SIG${name}`] ?? constants.signals.SIGTERM);
}

export class SimulatedSandbox implements Sandbox {
  /** The file or the image that runs. */
  readonly file: string;
  readonly machine: Machine;
  /** Present if the plan has an image. */
  readonly container: Container | undefined;
  watcher: { started(): void; logged(line: string): void } | undefined;
  /** The further programs that run in the container, which end and pause with its command. */
  readonly #guests = new Set<NativeProgram>();
  readonly #disk: SimulatedDisk;
  readonly #plan: NodePlan;
  readonly #startProgram: (streams: Streams) => Program | NativeProgram;
  #program: Program | NativeProgram | undefined;
  #streams: Streams | undefined;
  #exited = Promise.resolve(0);

  /** The kind of disk decides whether the program runs under the supervisor. */
  constructor(disk: SimulatedDisk, plan: NodePlan) {
    const { machine } = disk;
    this.machine = machine;
    this.#disk = disk;
    this.#plan = plan;
    if (disk instanceof NativeDisk && plan.container !== undefined) {
      const { image, keepsInputOpen } = plan.container;
      const container = new Container(disk, plan, plan.container);
      this.container = container;
      this.file = `the image ${image.name}`;
      this.#startProgram = (streams) => {
        const program = new NativeProgram(disk, { ...runAs(undefined, () => container.prepareStart()), ...streams });
        if (!keepsInputOpen) program.closeInput();
        return program;
      };
    } else if (disk instanceof NativeDisk) {
      const launch = runAs(undefined, () => nativeLaunchOf(disk, plan));
      this.file = serverOf(plan) ?? launch.file;
      this.#startProgram = (streams) => {
        const program = new NativeProgram(disk, { ...launch, ...streams });
        program.closeInput();
        return program;
      };
    } else {
      const launch = runAs(undefined, () => launchOf(machine.id, plan, machine.checkModule));
      this.file = launch.file;
      this.#startProgram = (streams) => new Program(machine, { ...launch, ...streams });
    }
  }

  /** The work of the machine's native programs so far. */
  get work(): number {
    return this.#disk instanceof NativeDisk ? this.#disk.kernel.work : 0;
  }

  async create(): Promise<void> {
    const disk = this.#disk;
    // The caller expects a new sandbox to run at full speed, even if an upgrade replaces a slowed one.
    this.machine.speedPercent = 100;
    runAs(undefined, () => this.container?.create());
    for (const volume of this.#plan.volumes ?? []) disk.addVolume(volume);
    disk.onPowerFailure.add(() => void this.kill());
  }

  readonly attach: Attach = (line) => this.attachToStreams((text) => line(text));

  /** Like `attach`, for a caller that distinguishes stdout from stderr. */
  async attachToStreams(line: (text: string, isStderr: boolean) => void): ReturnType<Attach> {
    const { world } = this.machine;
    const { harness } = world;
    const isNative = this.#disk instanceof NativeDisk;
    const logMask = new PostgresLogMask();
    const log = (text: string, isStderr: boolean): void => {
      const filtered = withoutSimulatorFrames(text);
      if (filtered === '' && text !== '') return;
      this.watcher?.logged(filtered);
      if (this.#program !== undefined) recorderOf(this.#program)?.logged(this.#program, logMask.mask(filtered));
      // A native program's line arrives during a step, in which a trigger could not kill it.
      if (isNative) world.at((this.#program as NativeProgram).now, harness, () => line(filtered, isStderr));
      else runAs(harness, () => line(filtered, isStderr));
    };
    const splitters = [1, 2].map((fd) => new LineSplitter((text) => log(text, fd === 2), logLineLengthMax));
    this.#exited = new Promise((resolve) => {
      this.#streams = {
        output: (fd, bytes) => splitters[fd - 1]?.push(bytes),
        exited: (code) => {
          this.#killGuests();
          for (const splitter of splitters) splitter.end();
          if (isNative) harness.after(0, () => resolve(code));
          else resolve(code);
        },
      };
    });
    return { write() {}, ended: this.#exited.then(() => {}) };
  }

  async start(): Promise<void> {
    for (const { path, text, secret } of filesToWrite(this.#plan, this.#program === undefined)) {
      this.#disk.writeDurably(path, Buffer.from(text), secret && 0o600);
    }
    this.machine.hasPower = true;
    this.#program = this.#startProgram(this.#streams as Streams);
    this.#program.failpoints = this.machine.failpoints;
    this.#disk.noteStart();
    this.watcher?.started();
  }

  /** Runs a further program in the container, like `docker exec`. */
  execute(
    command: readonly string[],
    variables: Readonly<Record<string, string>>,
    onLine: (line: string) => void,
  ): RunningCommand {
    const main = this.#program;
    const endedWith = (ending: CommandEnding): RunningCommand => ({
      ended: Promise.resolve(ending),
      kill: async () => {},
    });
    if (!main?.isAlive || main.backlog !== undefined) return endedWith('not-started');
    const launch = runAs(undefined, () => this.container?.launchOf(command, variables));
    if (launch === undefined) {
      onLine(`cannot find ${command[0]} in ${this.file}`);
      return endedWith(notFoundCode);
    }

    const { world } = this.machine;
    const lines = new LineSplitter((line) => world.at(guest.now, world.harness, () => onLine(line)), logLineLengthMax);
    let onEnd: (ending: CommandEnding) => void;
    const ended = new Promise<CommandEnding>((resolve) => (onEnd = resolve));
    const guest: NativeProgram = new NativeProgram(this.#disk as NativeDisk, {
      ...launch,
      output: (_, bytes) => lines.push(bytes),
      exited: (code) => {
        this.#guests.delete(guest);
        lines.end();
        world.harness.after(0, () => onEnd(code === 0 || main.isAlive ? code : 'killed'));
      },
    });
    guest.closeInput();
    this.#guests.add(guest);
    return {
      ended,
      kill() {
        guest.signal('SIGKILL');
        return ended;
      },
    };
  }

  async terminate(): Promise<void> {
    const program = this.#program;
    if (!program?.isAlive) return;
    if (program instanceof Program) program.after(0, () => program.signal('SIGTERM'));
    else program.deliverSignal(signalNumberOf(this.#plan.container?.image.config.stopSignal));
  }

  #killGuests(): void {
    for (const guest of this.#guests) guest.signal('SIGKILL');
  }

  async kill(): Promise<void> {
    this.#program?.signal('SIGKILL');
    this.#killGuests();
  }

  wait(): Promise<number> {
    return this.#exited;
  }

  async pause(): Promise<void> {
    if (this.#program?.isAlive) this.#program.pause();
    for (const guest of this.#guests) guest.signal('SIGSTOP');
  }

  async resume(): Promise<void> {
    this.#program?.resume();
    for (const guest of this.#guests) guest.signal('SIGCONT');
  }

  async state(): Promise<SandboxState> {
    const running = this.#program?.isAlive ?? false;
    const paused = running && this.#program?.backlog !== undefined;
    return { running, paused, summary: paused ? 'paused' : running ? 'running' : 'exited' };
  }

  async limitCpu(percent: number): Promise<void> {
    this.machine.speedPercent = percent;
  }

  async damage(fault: FileDamage): Promise<DamagedFile | undefined> {
    return this.#disk.damage(fault);
  }
}
