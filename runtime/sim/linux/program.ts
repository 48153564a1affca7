/** An incarnation that runs an unmodified Linux program, with its threads and child processes, under the supervisor. */

import { constants } from 'node:os';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { FileError } from '../../disk/disk.ts';
import { refuse } from '../machine/escapes.ts';
import { Incarnation, type ProgramTimer } from '../machine/incarnation.ts';
import { linksOf } from '../machine/network/links.ts';
import { recorderOf } from '../machine/network/traffic.ts';
import { runAs } from '../machine/running.ts';
import type { Streams } from '../machine/streams.ts';
import { unmodelledFeaturesOf } from '../machine/unmodelled.ts';
import { readdirSync, readFileSync } from './checkpoint/taped-files.ts';
import { recordNativeCall } from './files/call-steps.ts';
import type { NativeDisk } from './files/disk.ts';
import { fileCalls } from './files/file-calls.ts';
import { redirectTrustStore, trustVariables } from './files/trust-stores.ts';
import { nullTerminated } from './frames.ts';
import { applyFailpoints } from './intercepted-calls.ts';
import type { Kernel, Supervised } from './kernel.ts';
import { factCalls } from './machine-facts.ts';
import { handleProcPath } from './processes/proc-calls.ts';
import { processCalls } from './processes/process-calls.ts';
import { schedulingCalls } from './processes/scheduling-calls.ts';
import { describeCall } from './refusals.ts';
import { socketCalls } from './sockets/socket-calls.ts';
import { type ErrorName, failure, type Outcome, type SystemCall } from './system-call.ts';
import { timerCalls } from './timers.ts';

/** Only a container's `file` may be relative. */
export interface NativeLaunch {
  readonly file: string;
  /** The program's first argument. Default: `file`. */
  readonly name?: string;
  readonly args: readonly string[];
  readonly cwd: string;
  readonly env: Readonly<Record<string, string>>;
  /** The payload of `setUser`, in a container. */
  readonly credentials?: Buffer;
}

/** Returns undefined to leave the call to the next table. */
export type CallHandlers = Readonly<Record<string, (call: SystemCall, program: NativeProgram) => Outcome | undefined>>;

/** OpenSSL and its forks then ignore the bits of CPUID for RDRAND and RDSEED. */
const withoutHardwareRandom = { OPENSSL_ia32cap: '~0x4000000000000000:~0x40000' };

/** Longer than the time by which the supervisor may run ahead of the simulator's events. */
const stallNs = 300_000;

export const handlerTables = [socketCalls, timerCalls, factCalls, processCalls, schedulingCalls, fileCalls];

export class NativeProgram extends Incarnation implements Supervised {
  override isNative = true;
  readonly kernel: Kernel;
  readonly disk: NativeDisk;
  /** The program's id. Its standard input, output, and error are the next three. */
  readonly #id: number;
  readonly #onExit: Streams['exited'];
  /** The amount of input since the program's pipe became full. Undefined while it is not. */
  #backedUpInput: number | undefined;
  #hasInputEnded = false;
  #stallsAfterCall = false;

  constructor(disk: NativeDisk, launch: NativeLaunch & Streams) {
    const { kernel } = disk;
    const { cwd, file, name = file, args, credentials } = launch;
    const { hasStandIns } = kernel.machine.world.stateOf(linksOf);
    const env = {
      ...(kernel.leak === 'hardware-random' && withoutHardwareRandom),
      ...(hasStandIns && trustVariables),
      ...launch.env,
    };
    super(kernel.machine);
    this.kernel = kernel;
    this.disk = disk;
    this.processes = {
      afterStep: kernel.afterStep,
      titleOf: (pid) => readFileSync(`${kernel.root.path}/proc/${pid}/cmdline`, 'latin1'),
      timers: () => this.#timers(),
      delayParents: () => kernel.send('delayParents', [this.#id, kernel.monotonicNs]),
      titles() {
        const pids = readdirSync(`${kernel.root.path}/proc`).map(Number).filter(Number.isInteger);
        return pids.flatMap((pid) => orUndefined(() => this.titleOf(pid)) ?? []);
      },
    };
    this.#onExit = launch.exited;
    this.#id = kernel.allocateIds(4);
    kernel.programs.set(this.#id, this);
    kernel.streams.set(this.#id + 1, {
      owner: this,
      congested: (isCongested) => {
        this.#backedUpInput = isCongested ? 0 : undefined;
        if (this.#hasInputEnded && !isCongested) this.after(0, () => this.closeInput());
      },
    });
    for (const fd of [1, 2] as const) {
      kernel.streams.set(this.#id + 1 + fd, { owner: this, written: (bytes) => launch.output(fd, bytes) });
    }
    const words = [cwd, file, name, ...args, ...Object.entries(env).map((pair) => pair.join('='))];
    runAs(undefined, () => disk.prepareFor(words));
    if (credentials !== undefined) kernel.send('setUser', [], credentials);
    kernel.send('start', [this.#id, this.#id + 1, args.length + 1], nullTerminated(...words));
  }

  /** Returns the amount of input that does not fit into the program's pipe. */
  writeInput(text: string | Buffer): number {
    this.kernel.send('send', [this.#id + 1], Buffer.from(text));
    if (this.#backedUpInput !== undefined) this.#backedUpInput += text.length;
    return this.#backedUpInput ?? 0;
  }

  /** Closes the input once all of it is in the pipe. The next step shows whether it has fit. */
  endInput(): void {
    this.world.at(this.kernel.now + 1, this, () => {
      this.#hasInputEnded = true;
      if (this.#backedUpInput === undefined) this.closeInput();
    });
  }

  closeInput(): void {
    this.kernel.send('close', [this.#id + 1]);
  }

  signal(name: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): void {
    if (!this.isAlive) return;
    if (name === 'SIGSTOP') this.pause();
    else if (name === 'SIGCONT') this.resume();
    else {
      this.kernel.kill(this.#id);
      this.exited(128 + constants.signals.SIGKILL);
      this.kernel.wake();
    }
  }

  /** Sends a signal that the first process may handle. */
  deliverSignal(number: number): void {
    this.kernel.send('signal', [this.#id, number]);
  }

  override pause(): void {
    super.pause();
    this.kernel.send('pause', [this.#id, 1]);
  }

  override resume(): void {
    super.resume();
    this.kernel.send('pause', [this.#id, 0]);
  }

  exited(code: number): void {
    this.kernel.programs.delete(this.#id);
    this.end();
    this.world.at(this.now, this.world.harness, () => this.#onExit(code));
  }

  /**
   * Lists a feature, such as `the file /proc/vmstat`, in the run's results. Returns the result for the call: the error, or 0
   * if the feature is ignored.
   */
  reportUnmodelled(call: SystemCall, feature: string, error?: ErrorName): number {
    const use = { node: this.machine.id, process: this.processNameOf(call), feature, ...(error && { error }) };
    this.world.stateOf(unmodelledFeaturesOf).add(use);
    return error === undefined ? 0 : failure(error);
  }

  processNameOf(call: SystemCall): string {
    return readFileSync(`${this.kernel.root.path}/proc/${call.process}/comm`, 'utf8').trimEnd();
  }

  handle(call: SystemCall): Outcome {
    if (call.kind !== undefined) return applyFailpoints(call, call.kind, this);
    if (call.procPath !== '') return redirectTrustStore(call, this) ?? handleProcPath(call, this);
    try {
      for (const handlers of handlerTables) {
        const handle = (): Outcome | undefined => handlers[call.name]?.(call, this);
        const recorder = handlers === fileCalls ? recorderOf(this) : undefined;
        const outcome = recorder === undefined ? handle() : recordNativeCall(recorder, this, call, handle);
        if (outcome !== undefined) return this.#stalledIfAsked(outcome);
      }
    } catch (error) {
      if (error instanceof FileError) return failure(error.code);
      throw error;
    }
    return refuse(this, `made the system call ${describeCall(call)} in the process ${this.processNameOf(call)}`);
  }

  /** Keeps the thread of the current call from going on before the simulator's next event, which may be a fault. */
  stallAfterCall(): void {
    this.#stallsAfterCall = true;
  }

  /** Returns the supervisor's list of the threads and their stacks. */
  listStacks(): Buffer {
    return Buffer.from(this.kernel.request('listStacks', [this.#id]).payload);
  }

  #timers(): readonly ProgramTimer[] {
    const lines = this.kernel.request('listTimers', [this.#id]).payload.toString().split('\n').slice(0, -1);
    const waits = lines.map((line) => {
      const [id = '', dueNs, lengthNs] = line.split(' ');
      return { id, leftNs: Number(dueNs) - this.kernel.monotonicNs, lengthNs: Number(lengthNs) };
    });
    const streams = [...this.kernel.streams.values()].filter(({ owner }) => owner === this);
    return [...waits, ...streams.flatMap(({ timer }) => timer ?? [])];
  }

  #stalledIfAsked(outcome: Outcome): Outcome {
    const stalls = this.#stallsAfterCall;
    this.#stallsAfterCall = false;
    if (!stalls) return outcome;
    if (typeof outcome === 'number') return { result: outcome, delayNs: stallNs };
    // A sync that has already waited for the disk would return at once.
    const isComplete = typeof outcome === 'object' && 'result' in outcome;
    return isComplete ? { ...outcome, delayNs: Math.max(outcome.delayNs, stallNs) } : outcome;
  }
}
