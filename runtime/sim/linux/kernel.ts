/**
 * Connects the supervisor of one machine to the simulation.
 *
 * Each step is one event: the supervisor runs the machine's threads up to the simulator's next event, or until they wait
 * and have something to report. The machine's time may then be slightly ahead, as that of a busy Node.js program is.
 */

import { getSystemErrorName } from 'node:util';
import { ProgramHung } from '../../../harness/diagnostics/failures.ts';
import type { PathUse } from '../../../harness/results/execution.ts';
import { stepLimitS } from '../../../harness/run/step-limit.ts';
import { type CallKind, callKinds } from '../../../harness/spec/system-calls.ts';
import type { Leak } from '../../../harness/systems/native-leaks.ts';
import { initialUptimeNs, uptimeNsOf } from '../machine/facts.ts';
import type { CallInterceptor } from '../machine/failpoints.ts';
import { pathObserverOf } from '../machine/files/used-paths.ts';
import { Incarnation, type Machine, type ProgramTimer } from '../machine/incarnation.ts';
import { runAs } from '../machine/running.ts';
import { unmodelledFeaturesOf } from '../machine/unmodelled.ts';
import { wallOffsetUs } from '../machine/wall-clock.ts';
import type { World } from '../machine/world.ts';
import type { SharedBoot } from './checkpoint/shared-boot.ts';
import { ImageRoot } from './containers/image-root.ts';
import { HostRoot } from './files/host-root.ts';
import type { RootFolder } from './files/root-folder.ts';
import { type Command, type Ending, endings, type Frame, pathUses, sharedUses, type Values } from './frames.ts';
import type { FunctionTracker } from './functions/function-tracker.ts';
import { MachinePlaces } from './places/machine-places.ts';
import { callNames, Supervisor } from './supervisor.ts';
import { type Channel, type Outcome, SystemCall } from './system-call.ts';
import { transcriptOf } from './transcript.ts';

/** The stalls that the supervisor makes by itself, before the calls at which it may switch threads. */
export interface RandomStalls {
  /** A machine stalls a thread at one in so many calls. Each chooses one of these rates. */
  readonly rarities: readonly number[];
  /** The longest stall is 0.25 ms, doubled this many times. */
  readonly doublings: number;
  /** Whether a thread that has woken another may also stall briefly after that call. */
  readonly preemptsWakers?: boolean;
}

/** Races need frequent stalls, and long sequences rare ones. */
export const usualStalls: RandomStalls = { rarities: [16, 64, 256, 1024], doublings: 5 };

/** The time that a write to a log takes. A trigger needs a few nanoseconds to inject its fault. */
const logWriteNs = 2000;

/** The simulator's end of a pipe or a socket. */
export interface Stream {
  readonly owner: Incarnation;
  /** Present for a timer descriptor that is armed. */
  readonly timer?: ProgramTimer | undefined;
  /** @param served The socket of the request that the writer was serving, if that is known. */
  written?(bytes: Buffer, served: Stream | undefined): void;
  ended?(ending: Ending): void;
  /** Called in place of `ended` just before a killed owner ends. */
  killed?(ending: Ending): void;
  congested?(isCongested: boolean): void;
  /** Called if the supervisor has answered `setsockopt` by itself. */
  optionSet?(level: number, option: number, value: number): void;
  /** Called after a clock fault. */
  clockChanged?(): void;
}

/** A call on a file that other machines share. */
export interface SharedUse {
  readonly kind: (typeof sharedUses)[number];
  readonly path: string;
  /** The new name of a rename, or the existing one of a link. */
  readonly otherPath: string | undefined;
  /** Present for a write. */
  readonly offset: number | undefined;
}

/** A program with all of its processes. */
export interface Supervised extends Incarnation {
  handle(call: SystemCall): Outcome;
  exited(code: number): void;
}

/** The supervised machines of a run, and what they share. */
export interface Kernels {
  readonly all: Kernel[];
  imageFolder?: string | undefined;
  /** Present until a shared boot ends. */
  sharedBoot?: SharedBoot | undefined;
  /** While set, steps do not depend on the simulator's next event, which may belong to a nemesis and would spoil a tape. */
  takesShortSteps?: boolean;
  /** The addresses of `--yield-at`. */
  yieldPoints?: readonly string[] | undefined;
  /** Default: `usualStalls`. */
  randomStalls?: RandomStalls;
  /** Whether the visits of places count only once their machine has a second thread. */
  defersCounting?: boolean;
  /** Whether a loop that polls the clock is slowed down after 5 ms instead of 200, at first only slightly. */
  slowsPollsEarly?: boolean;
  functionTrackerOf?: (machine: Machine) => FunctionTracker | undefined;
}

export const kernelsOf = (): Kernels => ({ all: [] });

/** Like `branchKernels`, for a checkpoint after which the shared boot goes on. */
export function passCheckpoint(world: World): void {
  const { sharedBoot, all } = world.stateOf(kernelsOf);
  sharedBoot?.passCheckpoint();
  for (const kernel of all) kernel.resume();
}

/** Ends a shared boot, and continues with another seed. Must be called between two steps, outside the simulation. */
export function branchKernels(world: World, seed: number): void {
  const kernels = world.stateOf(kernelsOf);
  kernels.sharedBoot?.passCheckpoint();
  kernels.sharedBoot = undefined;
  kernels.takesShortSteps = false;
  world.reseed(seed);
  for (const kernel of kernels.all) kernel.branch();
}

export class Kernel implements Channel, CallInterceptor {
  readonly machine: Machine;
  readonly root: RootFolder;
  readonly places: MachinePlaces;
  readonly streams = new Map<number, Stream>();
  readonly programs = new Map<number, Supervised>();
  /** Whether programs do not find /proc/self/stat, which costs as much as dozens of other calls. */
  hidesOwnStat = false;
  /** Called after each step, with a `logged_call` for each of its system calls. */
  onCalls = (_: Buffer): void => {};
  /** Called after a step that has written to a log. */
  onLogged = (): void => {};
  /** Called after the step in which the call was made. */
  onSharedUse = (_: SharedUse): void => {};
  /** Observers that are called after each step. */
  readonly afterStep = new Set<() => void>();
  readonly #kernels: Kernels;
  readonly #forwardsFileChanges: boolean;
  readonly #supervisor: Supervisor;
  /** Owns the events of the steps. */
  readonly #owner: Incarnation;
  /** The times of the events that are queued, the earliest last. */
  readonly #alarms: number[] = [];
  readonly #sharedUses: SharedUse[] = [];
  /** The events that the supervisor has sent since it last waited. */
  readonly #reports: Frame[] = [];
  /** While set, those are kept back, so that an interception does not change when they take effect. */
  #isIntercepting = false;
  #nextStepAt = Number.POSITIVE_INFINITY;
  #busyNs = 0;
  #lastId = 0;
  #isInStep = false;
  #beingKilled: Supervised | undefined;
  #onPath: ((path: string, use: PathUse) => void) | undefined;

  /** Must be called outside the simulation. */
  constructor(machine: Machine, forwardsFileChanges: boolean, isContainer: boolean) {
    this.machine = machine;
    this.#kernels = machine.world.stateOf(kernelsOf);
    this.#forwardsFileChanges = forwardsFileChanges;
    this.places = new MachinePlaces(this, this.#kernels.functionTrackerOf?.(machine));
    this.#supervisor = Supervisor.acquire(this.#kernels.imageFolder, this.places);
    this.#owner = new Incarnation(machine);
    this.#owner.isNative = true;
    // A step that threw has left the supervisor in the middle of a call.
    this.#owner.onEnd(() => runAs(undefined, () => this.#supervisor[this.#isInStep ? 'discard' : 'release']()));
    machine.onClockChange = () => {
      for (const stream of this.streams.values()) stream.clockChanged?.();
      this.wake();
    };
    machine.world.stateOf(transcriptOf).leak = this.leak;
    this.#kernels.all.push(this);
    this.#kernels.sharedBoot?.add(machine.world, machine.id, this.#supervisor);
    this.#configure();
    for (const address of this.#kernels.yieldPoints ?? []) this.#supervisor.send('yieldAt', [Number(address)]);
    this.root = new (isContainer ? ImageRoot : HostRoot)(this.#supervisor.root, this);
    this.#onPath = machine.world.stateOf(pathObserverOf).onPath;
    if (this.#onPath !== undefined) this.#supervisor.send('reportPaths');
  }

  /** Reports all real paths that programs use, outside the simulation, at the cost of more stops. Call it before they start. */
  watchPaths(onPath: (path: string, use: PathUse) => void): void {
    this.#onPath = onPath;
    this.send('reportPaths', [1]);
  }

  /** Called when a shared boot has ended, and the random streams have the run's own seed. */
  branch(): void {
    this.resume();
    this.#configure();
  }

  /** Called after each checkpoint, at which another supervisor may have taken over. */
  resume(): void {
    this.root.moveTo(this.#supervisor.root);
  }

  #configure(): void {
    const { timing } = this.#owner;
    const { rarities, doublings, preemptsWakers = false } = this.#kernels.randomStalls ?? usualStalls;
    const settings = [timing.below(2 ** 31), timing.pick(rarities), stepLimitS] as const;
    const { defersCounting = false, slowsPollsEarly = false } = this.#kernels;
    const flags = [this.#forwardsFileChanges, doublings + 1, defersCounting, preemptsWakers, slowsPollsEarly];
    this.#supervisor.send('configure', settings, Buffer.from(flags.map(Number)));
  }

  /** Returns the first of some new ids for programs and streams. */
  allocateIds(count = 1): number {
    this.#lastId += count;
    return this.#lastId - count + 1;
  }

  get leak(): Leak | undefined {
    return this.#supervisor.leak;
  }

  get pageBytes(): number {
    return this.#supervisor.pageBytes;
  }

  /** The simulated time, including the time that the current step has taken. */
  get now(): number {
    return this.#owner.now;
  }

  /** The work of its programs so far, in the units of `RunCost`. */
  get work(): number {
    return Math.round(this.#busyNs / 1000);
  }

  /** The machine's monotonic clock at that time. */
  get monotonicNs(): number {
    return uptimeNsOf(this.machine, this.#owner.now);
  }

  /** Whether all threads wait without a timeout. */
  get isIdle(): boolean {
    return this.#nextStepAt === Number.POSITIVE_INFINITY;
  }

  /** Queues a command, and schedules a step in which it takes effect. */
  send(command: Command, values?: Values, payload?: Uint8Array): void {
    if (!this.#owner.isAlive) return;
    this.#supervisor.send(command, values, payload);
    this.wake();
  }

  request(command: Command, values?: Values, payload?: Uint8Array): Frame {
    this.#supervisor.send(command, values, payload);
    return runAs(undefined, () => this.#exchange());
  }

  get siteKinds(): readonly CallKind[] {
    return this.#forwardsFileChanges ? ['sync', 'edit', 'create', 'write'] : ['sync', 'edit'];
  }

  /** Schedules no step, because that would change the run. */
  interceptCalls(kinds: readonly CallKind[]): void {
    const mask = kinds.reduce((bits, kind) => bits | (1 << callKinds.indexOf(kind)), 0);
    if (this.#owner.isAlive) this.#supervisor.send('intercept', [mask]);
  }

  /** Schedules no step either. */
  addBreakpoints(executableId: number, breakpoints: Uint8Array): void {
    if (this.#owner.isAlive) this.#supervisor.send('addBreakpoints', [executableId], breakpoints);
  }

  endStalls(): void {
    this.send('endStalls');
  }

  /** Kills a program's processes. Its streams send nothing meanwhile, because the machine may have lost power. */
  kill(id: number): void {
    this.#beingKilled = this.programs.get(id);
    this.request('kill', [id]);
    this.#beingKilled = undefined;
  }

  /** Schedules a step. During a call it is not needed, because the supervisor reads all commands before it continues. */
  wake(): void {
    if (!this.#isInStep) this.#scheduleStep(this.#owner.now);
  }

  #scheduleStep(time: number): void {
    this.#nextStepAt = Math.min(time, this.#nextStepAt);
    if (this.#nextStepAt >= (this.#alarms.at(-1) ?? Number.POSITIVE_INFINITY)) return;
    this.#alarms.push(this.#nextStepAt);
    this.machine.world.at(this.#nextStepAt, this.#owner, this.#onAlarm);
  }

  readonly #onAlarm = (): void => {
    this.#alarms.pop();
    if (this.#nextStepAt <= this.#owner.now) runAs(undefined, () => this.#step());
    else this.#scheduleStep(this.#nextStepAt);
  };

  #step(): void {
    const { world, clock } = this.machine;
    const nextEventAt = this.#kernels.takesShortSteps ? 0 : world.nextEventAt;
    const horizon = initialUptimeNs + clock.monotonicNs(Math.max(this.#owner.now, nextEventAt));
    world.optimization.noteNativeStep();
    this.#isInStep = true;
    let frame = this.request('run', [this.monotonicNs, horizon, wallOffsetUs(this.#owner) - initialUptimeNs / 1000]);
    for (; frame.type === 'call' || frame.type === 'intercepted'; frame = this.#exchange()) {
      const call = new SystemCall(frame, this);
      call.finish((this.programs.get(frame.values[1]) as Supervised).handle(call));
      this.#isIntercepting = false;
    }
    this.#isInStep = false;
    world.stateOf(transcriptOf).addCalls(this.#owner, frame.payload);
    this.onCalls(frame.payload);
    const { 1: next, 2: activity } = frame.values;
    const hasLogged = activity % 2 === 1;
    this.#busyNs += Math.floor(activity / 2);
    if (hasLogged) {
      this.onLogged();
      this.#owner.busyUntilNs += logWriteNs;
    }
    this.#nextStepAt = Number.POSITIVE_INFINITY;
    if (this.#supervisor.hasQueuedCommands) this.wake();
    else if (next !== -1) this.#scheduleStep(Math.max(this.#owner.now, this.worldTimeOf(next)));
    for (const use of this.#sharedUses.splice(0)) this.onSharedUse(use);
    for (const observe of this.afterStep) observe();
  }

  worldTimeOf(monotonicNs: number): number {
    return this.machine.clock.whenMonotonic(monotonicNs - initialUptimeNs, this.machine.world.now);
  }

  /** Sends the queued commands, and handles events until the supervisor waits for more. Returns its last event. */
  #exchange(): Frame {
    this.#supervisor.flush();
    for (;;) {
      const frame = this.#supervisor.receive();
      const { type, values, payload } = frame;
      if (type === 'hung') throw this.#hangOf(values[1], values[2], payload.toString().trimEnd());
      if (type !== 'idle' && type !== 'call' && type !== 'intercepted' && type !== 'reply') {
        this.#reports.push({ type, values, payload: Buffer.from(payload) });
        continue;
      }
      this.#isIntercepting ||= type === 'intercepted';
      if (!this.#isIntercepting) for (const report of this.#reports.splice(0)) this.#dispatch(report);
      if (type !== 'reply') this.#advanceTo(values[0]);
      return frame;
    }
  }

  #advanceTo(monotonicNs: number): void {
    const time = this.worldTimeOf(monotonicNs);
    this.#owner.busyUntilNs = time;
    for (const program of this.programs.values()) program.busyUntilNs = time;
  }

  #dispatch({ type, values: { 0: id, 1: value, 2: time }, payload }: Frame): void {
    const stream = this.streams.get(id);
    this.#advanceTo(time);
    if (type === 'ended' && endings[value] !== 'shutDown') this.streams.delete(id);
    if (type === 'exited') this.programs.get(id)?.exited(value);
    else if (type === 'usedPaths') this.#reportPaths(payload);
    else if (type === 'sharedUse') this.#noteSharedUse(id, value, payload);
    else if (type === 'unmodelled') this.#reportUnmodelled(payload, value);
    else if (stream?.owner.isAlive !== true) return;
    else if (stream.owner === this.#beingKilled) {
      if (type === 'ended') stream.killed?.(endings[value] as Ending);
    } else if (type === 'received') stream.written?.(payload, this.streams.get(value));
    else if (type === 'ended') stream.ended?.(endings[value] as Ending);
    else if (type === 'optionSet')
      stream.optionSet?.(payload.readInt32LE(0), payload.readInt32LE(4), payload.readInt32LE(8));
    else stream.congested?.(value === 1);
  }

  #noteSharedUse(index: number, offset: number, payload: Buffer): void {
    const [path = '', otherPath] = payload.toString().split('\0');
    this.#sharedUses.push({ kind: sharedUses[index]!, path, otherPath, offset: offset < 0 ? undefined : offset });
  }

  #reportPaths(payload: Buffer): void {
    for (const entry of new Set(payload.toString().split('\0'))) {
      for (const realPath of this.root.realPathsOf(entry.slice(1)))
        this.#onPath?.(realPath, pathUses[Number(entry[0])] as PathUse);
    }
  }

  #reportUnmodelled(payload: Buffer, errorNumber: number): void {
    const [feature = '', process = ''] = payload.toString().split('\n');
    const error = errorNumber !== 0 && { error: getSystemErrorName(-errorNumber) };
    this.machine.world.stateOf(unmodelledFeaturesOf).add({ node: this.machine.id, process, feature, ...error });
  }

  #hangOf(callNumber: number, loopAddress: number, process: string): Error {
    const { id } = this.machine;
    if (callNumber !== -1)
      return new Error(
        `${id} is blocked in ${callNames[callNumber]} in the process ${process}, which the supervisor did not expect`,
      );
    if (loopAddress === -1)
      return new ProgramHung(
        `${id} stayed in a loop at --yield-at ${this.#kernels.yieldPoints} for 5 simulated seconds without a system call in the process ${process}; if it is not an endless loop, omit that option, and set FTEST_STEP_LIMIT to more seconds`,
      );
    return new ProgramHung(
      `${id} computed for ${stepLimitS} s without a system call in the process ${process}; if it is not an endless loop, set FTEST_STEP_LIMIT to more seconds`,
      loopAddress === 0 ? undefined : [...(this.#kernels.yieldPoints ?? []), `0x${loopAddress.toString(16)}`],
    );
  }
}
