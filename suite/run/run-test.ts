/**
 * Runs one of a project's own tests on a supervised machine.
 *
 * Fault model: only the order of threads and the run's stalls and delays vary. No call fails, and no packet is lost. Every address is the
 * machine's own, and all changes to files stay in its memory.
 */
import { createHash } from 'node:crypto';
import { constants } from 'node:os';
import { ProgramHung } from '../../harness/diagnostics/failures.ts';
import { displayMs, plural } from '../../history/display.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { storeEntriesOf } from '../../runtime/disk/store-entries.ts';
import { simulate } from '../../runtime/sim/hosting/simulate.ts';
import { NativeDisk } from '../../runtime/sim/linux/files/disk.ts';
import type { HostRoot } from '../../runtime/sim/linux/files/host-root.ts';
import { kernelsOf, usualStalls } from '../../runtime/sim/linux/kernel.ts';
import { defaultEnvironment } from '../../runtime/sim/linux/launch.ts';
import { SupervisorFailed } from '../../runtime/sim/linux/launcher.ts';
import { type NativeLaunch, NativeProgram } from '../../runtime/sim/linux/program.ts';
import { withRuntimeDefaults } from '../../runtime/sim/linux/runtime-defaults.ts';
import { transcriptOf } from '../../runtime/sim/linux/transcript.ts';
import type { Escape } from '../../runtime/sim/machine/escapes.ts';
import { Machine } from '../../runtime/sim/machine/incarnation.ts';
import { linksOf } from '../../runtime/sim/machine/network/links.ts';
import { runAs } from '../../runtime/sim/machine/running.ts';
import { unmodelledFeaturesOf } from '../../runtime/sim/machine/unmodelled.ts';
import type { World } from '../../runtime/sim/machine/world.ts';
import { frameworks, symptomIn } from '../model/frameworks.ts';
import { argumentsFor, withoutVolatile } from '../model/test-command.ts';
import {
  abortedOutcome,
  censusVisitsMax,
  type Ending,
  type TestOutcome,
  type TestProgram,
  type TestRun,
  type WaitingThread,
} from '../model/test-run.ts';
import { goroutinesIn } from './goroutine-dump.ts';
import { KeptOutput } from './kept-output.ts';
import { TestStalls, toNs, type VisitTimes } from './test-stalls.ts';
import { waitingThreadsOf } from './thread-stacks.ts';

const machineName = 'test';

/** A sync without a delay is as fast as on a good disk. */
const fastSyncNs = 100_000;

/** The unit of the supervisor's own stalls. */
const callStallMs = 0.25;

/** The clock starts within this hour of its day, so that no test crosses midnight, and generators that it seeds vary. */
const startOfDayMs = { min: 11 * 3_600_000, max: 12 * 3_600_000 };

/** The simulated time in which a Go program must print its goroutines. */
const dumpNs = 10_000 * nsPerMs;

const checkNsMin = 100 * nsPerMs;

/** The size of `struct logged_call` in the supervisor. */
const loggedCallBytes = 4;

type Verdict = Pick<TestOutcome, 'ending' | 'reason' | 'threads'>;

function describeExit(code: number): string {
  const signal = Object.entries(constants.signals).find(([, number]) => number === code - 128)?.[0];
  return signal === undefined ? `exited with code ${code}` : `was ended by ${signal}`;
}

class SimulatedTest {
  readonly #world: World;
  readonly #program: TestProgram;
  readonly #run: TestRun;
  readonly #output: KeptOutput;
  readonly #disk: NativeDisk;
  readonly #stalls: TestStalls;
  readonly #callHash = createHash('sha1');
  #calls = 0;
  #lastCallNs = 0;

  constructor(world: World, program: TestProgram, run: TestRun, output: KeptOutput) {
    const { threadsMs = callStallMs, loopbackMs = 0, diskMs } = run.delays;
    this.#world = world;
    this.#program = program;
    this.#run = run;
    this.#output = output;
    world.wallClock.startMs = run.dayMs + world.randomStream('start').between(startOfDayMs.min, startOfDayMs.max);
    const doublings = Math.max(0, 31 - Math.clz32(threadsMs / callStallMs));
    Object.assign(world.stateOf(kernelsOf), {
      yieldPoints: run.yieldAt,
      randomStalls: { ...usualStalls, doublings, preemptsWakers: true },
      defersCounting: true,
      slowsPollsEarly: true,
    });
    const machine = new Machine(world, machineName, '10.0.0.1');
    const links = world.stateOf(linksOf);
    links.add(machine, []);
    links.isEveryAddressLocal = true;
    links.between(machine, machine).loopbackDelayNsMax = toNs(loopbackMs);
    this.#disk = new NativeDisk(machine, false);
    this.#stalls = new TestStalls(world, this.#disk.kernel.places, run.stalls);
    this.#disk.fixedSyncNs = diskMs === undefined ? fastSyncNs : toNs(diskMs);
    // A transcript has the times of the steps, which depend on other events, such as the arming of a stall that never fires.
    world.stateOf(transcriptOf).isKept = false;
    this.#disk.kernel.onCalls = (calls) => {
      this.#calls += calls.length / loggedCallBytes;
      this.#callHash.update(calls);
      if (calls.length > 0) this.#lastCallNs = this.#disk.kernel.now;
    };
  }

  /** Runs the test without the stalls that have `until`, until it has made their visits. The result lacks those that it never makes. */
  async timeVisits(): Promise<VisitTimes> {
    this.#stalls.arm(new Map());
    await Promise.race([this.#start(() => {}).exit, this.#untilLimit(() => this.#stalls.hasAllVisits)]);
    return this.#stalls.visitTimes;
  }

  async perform(visitTimes: VisitTimes): Promise<TestOutcome> {
    const world = this.#world;
    const { places } = this.#disk.kernel;
    if (this.#run.takesCensus) places.beginCensus(censusVisitsMax);
    this.#stalls.arm(visitTimes);
    const hash = createHash('sha1');
    const { running, exit } = this.#start((bytes) => {
      hash.update(bytes);
      this.#output.add(bytes);
    });
    const code = await Promise.race([exit, this.#untilLimit()]);
    const [simulatedMs, calls] = [this.#lastCallNs / nsPerMs, this.#calls];
    const digest = hash.copy().update(this.#callHash.copy().digest()).digest('hex');
    const verdict = code === undefined ? await this.#examineHang(running, exit) : this.#verdictOf(code);
    const output = verdict.ending === 'passed' ? '' : this.#output.text;
    return {
      ...verdict,
      symptom: verdict.ending === 'failed' ? symptomIn(output) : '',
      output,
      simulatedMs,
      calls,
      ...this.#stalls.outcome,
      digest,
      unmodelled: world.stateOf(unmodelledFeaturesOf).all,
      ...(this.#run.takesCensus && { census: places.census }),
    };
  }

  #start(onOutput: (bytes: Buffer) => void): { readonly running: NativeProgram; readonly exit: Promise<number> } {
    let exited = (_: number): void => {};
    const exit = new Promise<number>((resolve) => (exited = resolve));
    const running = new NativeProgram(this.#disk, {
      ...runAs(undefined, () => this.#launch()),
      output: (_, bytes) => onOutput(bytes),
      exited,
    });
    running.endInput();
    return { running, exit };
  }

  #after(ns: number): Promise<undefined> {
    return new Promise((resolve) => this.#world.harness.after(ns, () => resolve(undefined)));
  }

  /** Resolves when the run has reached one of its limits. The checks become rarer, so that an idle wait costs little. */
  async #untilLimit(isDone = (): boolean => false): Promise<undefined> {
    const world = this.#world;
    const limitNs = toNs(this.#run.limitMs);
    while (world.now < limitNs && this.#calls <= this.#run.callsMax && !isDone())
      await this.#after(Math.min(limitNs - world.now, Math.max(checkNsMin, Math.floor(world.now / 8))));
    return undefined;
  }

  /** Must be called outside the simulation. */
  #launch(): NativeLaunch {
    const { file, cwd, variables } = this.#program;
    const { kernel } = this.#disk;
    const root = kernel.root as HostRoot;
    const store = this.#world.stateOf(storeEntriesOf);
    const inherited = withoutVolatile(this.#run.inheritsEnvironment ? process.env : { PATH: process.env.PATH });
    const env = { HOSTNAME: machineName, ...defaultEnvironment, ...inherited, ...variables, PWD: cwd };
    root.exposeMentioned([process.cwd(), cwd, file, ...Object.values(env)].join(' '));
    for (const project of [process.cwd(), cwd]) root.addProject(project, store);
    if (variables.CARGO_TARGET_TMPDIR !== undefined) root.allowWrites(variables.CARGO_TARGET_TMPDIR, store);
    return withRuntimeDefaults({ file, args: argumentsFor(this.#program, this.#run.test.name), cwd, env }, kernel);
  }

  #verdictOf(code: number): Verdict {
    const { framework } = this.#program;
    const verdict = (ending: Ending, reason: string, threads: readonly WaitingThread[] = []): Verdict => ({
      ending,
      reason,
      threads,
    });
    const { text } = this.#output;
    if (code === 0) {
      const wasSkipped = framework !== 'command' && frameworks[framework].wasSkipped(text, this.#run.test.name);
      return wasSkipped ? verdict('skipped', 'skipped itself') : verdict('passed', '');
    }
    if (/^fatal error: all goroutines are asleep/m.test(text))
      return verdict('deadlock', 'deadlocked', goroutinesIn(text));
    if (/^panic: test timed out after/m.test(text)) return verdict('hang', 'reached its timeout', goroutinesIn(text));
    return verdict('failed', describeExit(code));
  }

  #endingAtLimit({ processes }: NativeProgram): Omit<Verdict, 'threads'> {
    const { limitMs, callsMax } = this.#run;
    const elapsedMs = this.#world.now / nsPerMs;
    if (this.#disk.kernel.isIdle && processes!.timers().length === 0)
      return { ending: 'deadlock', reason: 'deadlocked' };
    if (elapsedMs >= limitMs / 10)
      return { ending: 'hang', reason: `did not end within ${displayMs(elapsedMs)} of simulated time` };
    const reason = `the test made more than ${plural(callsMax, 'system call')} within ${displayMs(elapsedMs)} of simulated time`;
    return { ending: 'aborted', reason };
  }

  async #examineHang(running: NativeProgram, exit: Promise<number>): Promise<Verdict> {
    const { kernel } = this.#disk;
    const ending = this.#endingAtLimit(running);
    if (this.#program.framework === 'go') {
      running.deliverSignal(constants.signals.SIGQUIT);
      await Promise.race([exit, this.#after(dumpNs)]);
      return { ...ending, threads: goroutinesIn(this.#output.text) };
    }
    if (!this.#run.listsThreads) return { ...ending, threads: [] };
    const stacks = running.listStacks();
    return { ...ending, threads: runAs(undefined, () => waitingThreadsOf(stacks, kernel.root.path)) };
  }
}

/** A run that the simulator cannot finish is `aborted`. Throws only if the machine cannot run native programs at all. */
export async function runTest(program: TestProgram, run: TestRun): Promise<TestOutcome> {
  const output = new KeptOutput();
  let hasMachine = false;
  const simulateWith = <Result>(main: (test: SimulatedTest) => Promise<Result>): Promise<Result> =>
    simulate(run.seed, async (world) => {
      const test = new SimulatedTest(world, program, run, output);
      hasMachine = true;
      return main(test);
    });
  try {
    const needsTimes = run.stalls.some(({ until }) => until !== undefined);
    const visitTimes = needsTimes ? await simulateWith((test) => test.timeVisits()) : new Map();
    return await simulateWith((test) => test.perform(visitTimes));
  } catch (error) {
    if (!hasMachine && !(error instanceof SupervisorFailed)) throw error;
    const { need, message } = error as Error & Partial<Escape>;
    return {
      ...abortedOutcome(need === undefined ? message : `the ${need}, which the simulator does not support`),
      output: output.text,
      ...(error instanceof ProgramHung && error.yieldAt && { yieldAt: error.yieldAt }),
    };
  }
}
