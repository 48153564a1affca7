/** An incarnation that runs a user's program, as `node FILE` would. */

import { constants } from 'node:os';
import { inspect } from 'node:util';
import { nsPerMs } from '../../../../history/time-units.ts';
import { Incarnation, type Machine } from '../../machine/incarnation.ts';
import { runAs } from '../../machine/running.ts';
import { withoutSimulatorFrames } from '../../machine/stack-traces.ts';
import type { Streams } from '../../machine/streams.ts';
import { hasActiveTimer } from '../private/timers.ts';
import { modulesOf } from './builtins.ts';
import type { Modules } from './modules.ts';
import type { Settings } from './node-options.ts';
import { processOf, type SimulatedProcess } from './process.ts';

/** Roughly the time that Node takes to start. */
const startMs = { min: 30, max: 60 };

/** The signals whose default action does not end a process. */
const harmlessSignals = new Set(['SIGCHLD', 'SIGCONT', 'SIGPIPE', 'SIGURG', 'SIGUSR1', 'SIGWINCH']);

/** Node's exit code if the entry point's top-level await can never settle. */
const unsettledAwaitCode = 13;

/** The paths in a launch are absolute. */
export interface Launch extends Settings, Streams {
  readonly file: string;
  readonly args: readonly string[];
  readonly cwd: string;
  /** Runs instead of `file`, if that is not JavaScript. */
  main?(program: Program): Promise<unknown>;
}

/** Unwinds the stack after `process.exit`. A program may catch it, but has no effects any more. */
export const exitSignal = Symbol('the process has exited');

const rejectionWith = (reason: unknown): Error =>
  Object.assign(new Error(`A promise was rejected with the reason ${inspect(reason)}, and nothing handled it.`), {
    code: 'ERR_UNHANDLED_REJECTION',
  });

export class Program extends Incarnation {
  readonly launch: Launch;
  readonly pid = 100 + this.machine.starts;
  cwd: string;
  umask = 0o022;
  /** Takes the place of the listeners for `uncaughtException`. */
  captureException: ((error: unknown) => void) | undefined;
  isInSyncCall = false;
  #isHalted = false;
  #isExiting = false;
  #isLoading = false;
  #beforeExitAt = -1;
  /** The latest uncaught error, unless the program has printed something since. */
  #unprinted: { readonly error: unknown } | undefined;

  constructor(machine: Machine, launch: Launch) {
    super(machine);
    machine.world.optimization.noteNodeProgram();
    runAs(undefined, () => machine.world.observer.loadingModules?.());
    this.launch = launch;
    this.cwd = launch.cwd;
    this.onError = (error, promise) => this.#handleError(error, promise);
    this.onIdle = () => {
      if (!hasActiveTimer(this)) this.after(0, () => this.#becomeIdle());
    };
    this.complete(() => this.#start(), this.timing.between(startMs.min * nsPerMs, startMs.max * nsPerMs));
  }

  get modules(): Modules {
    return this.stateOf(modulesOf as (incarnation: Incarnation) => Modules);
  }

  get process(): SimulatedProcess {
    return this.stateOf(processOf as (incarnation: Incarnation) => SimulatedProcess);
  }

  write(fd: 1 | 2, bytes: Buffer): void {
    this.#unprinted = undefined;
    if (this.isAlive) this.launch.output(fd, bytes);
  }

  /** Returns the amount of input that the program has not read yet. */
  writeInput(text: string): number {
    this.process.stdin.push(text);
    return this.process.stdin.readableLength;
  }

  /** Delivers a signal, such as `SIGTERM`. */
  signal(name: NodeJS.Signals): void {
    const terminate = (): void => this.#end(128 + constants.signals[name]);
    if (name === 'SIGKILL') this.#end(128 + constants.signals.SIGKILL, this.#isHalted);
    else if (name === 'SIGSTOP') this.pause();
    else if (name === 'SIGCONT' && this.backlog !== undefined) this.resume();
    else if (this.process.listenerCount(name) > 0)
      this.complete(() => this.process.emit(name, name, constants.signals[name]));
    else if (!harmlessSignals.has(name)) terminate();
  }

  /** Runs the `exit` listeners, which may change the code, and ends the process. */
  exit(code: number | string | undefined): void {
    const { process } = this;
    process.exitCode = code ?? process.exitCode;
    if (!this.#isExiting) {
      this.#isExiting = true;
      this.call(() => process.emit('exit', Number(process.exitCode ?? 0)));
    }
    const exitCode = Number(process.exitCode ?? 0) & 255;
    // A handler may pass the error to a logger that is turned off.
    if (exitCode !== 0 && this.#unprinted !== undefined)
      this.#print(
        this.#unprinted.error,
        'ftest: the program has caught this error at its top level, and printed nothing since:\n',
      );
    this.#end(exitCode);
  }

  /** Ends the process in the middle of an event. Its exit is reported when SIGKILL follows. */
  halt(): void {
    this.#isHalted = true;
    this.end();
  }

  #end(code: number, isUnreported = false): void {
    if (!this.isAlive && !isUnreported) return;
    this.#isHalted = false;
    this.end();
    this.world.harness.after(0, () => this.launch.exited(code));
  }

  #start(): void {
    const { requires = [], imports = [], preloadsFrom = '' } = this.launch;
    for (const id of requires) (this.modules.requireOf(preloadsFrom) as (id: string) => unknown)(id);
    this.#load(imports);
  }

  #load([preload, ...others]: readonly string[]): void {
    const { file, preloadsFrom = '' } = this.launch;
    const loaded =
      preload === undefined
        ? (this.launch.main?.(this) ?? this.modules.run(file))
        : this.modules.importModule(preload, preloadsFrom).then(() => this.#load(others));
    if (preload === undefined) this.#isLoading = loaded !== undefined;
    loaded
      ?.finally(() => {
        if (preload === undefined) this.#isLoading = false;
      })
      .catch((error) => this.threw(error));
  }

  #becomeIdle(): void {
    if (this.refs > 0 || hasActiveTimer(this)) return;
    if (this.#beforeExitAt === this.now)
      this.exit(this.process.exitCode ?? (this.#isLoading ? unsettledAwaitCode : undefined));
    else {
      this.#beforeExitAt = this.now;
      this.process.emit('beforeExit', Number(this.process.exitCode ?? 0));
    }
  }

  #handleError(error: unknown, promise: Promise<unknown> | undefined): void {
    const { process } = this;
    this.#unprinted = { error };
    const origin = promise === undefined ? 'uncaughtException' : 'unhandledRejection';
    const mode = promise && (this.launch.unhandledRejections ?? 'throw');
    try {
      const isHandled = mode !== undefined && mode !== 'strict' && process.emit('unhandledRejection', error, promise);
      const setsCode = mode === 'warn-with-error-code' && !isHandled;
      if (setsCode) process.exitCode = 1;
      if (setsCode || mode === 'warn') process.emitWarning(inspect(error), 'UnhandledPromiseRejectionWarning');
      if (isHandled || /^(?:warn|none)/.test(mode ?? '')) return;
    } catch (nestedError) {
      this.threw(nestedError);
      return;
    }
    const thrown = promise === undefined || Object(error).stack !== undefined ? error : rejectionWith(error);
    try {
      process.emit('uncaughtExceptionMonitor', thrown, origin);
      this.captureException?.(thrown);
      if (this.captureException !== undefined || process.emit('uncaughtException', thrown, origin)) {
        if (mode === 'strict') process.emit('unhandledRejection', error, promise);
        return;
      }
      this.#print(thrown);
      this.exit(1);
    } catch (nestedError) {
      this.#print(nestedError);
      this.#end(7);
    }
  }

  #print(error: unknown, heading = ''): void {
    this.write(
      2,
      Buffer.from(`${heading}${withoutSimulatorFrames(typeof error === 'string' ? error : inspect(error))}\n`),
    );
  }
}
