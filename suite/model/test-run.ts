/** One run of a project's own test in the simulator, and its outcome, as plain data. */

import {
  type CodePlace,
  type PlaceCensus,
  placeNameOf,
  type SourceFrame,
} from '../../harness/recording/code-places.ts';
import type { UnmodelledFeature } from '../../harness/results/unmodelled.ts';
import type { Framework } from './frameworks.ts';

/** An executable with tests, as the suite's command starts it. */
export interface TestProgram {
  /** A Go package's folder, or a crate's name. It is unique in its suite. */
  readonly name: string;
  readonly framework: Framework;
  readonly file: string;
  readonly args: readonly string[];
  readonly cwd: string;
  /** The variables that the command has set. */
  readonly variables: Readonly<Record<string, string>>;
  /** A hash of the executable, or of the command's text. */
  readonly digest: string;
}

/** Identifies a test across builds. */
export interface TestId {
  readonly program: string;
  /** Empty if the program is a single test. */
  readonly name: string;
}

/** One arrival of a thread at a place. */
export interface Visit {
  readonly place: CodePlace;
  /** The number of earlier visits. */
  readonly skip: number;
}

/** Suspends the threads that reach a place. In Go, it suspends only the goroutine. */
export interface Stall {
  readonly place: CodePlace;
  /** The simulated time from which visits count. Default: 0. */
  readonly afterMs?: number;
  /** The visit at which the stall ends, as a run without such stalls times it. It stalls only the first thread that arrives at most `timeMs` earlier. */
  readonly until?: Visit;
  /** The number of visits that pass first. */
  readonly skip: number;
  /** The number of consecutive visits that stall. */
  readonly count: number;
  /** The duration of each, or the longest one with `until`. */
  readonly timeMs: number;
}

export const delayKinds = ['threadsMs', 'loopbackMs', 'diskMs'] as const;

/** The longest random stall at a system call, the longest delay of a packet, and the duration of a sync. Each is minimal if it is absent. */
export type Delays = { readonly [Kind in (typeof delayKinds)[number]]?: number };

/** Everything that differs between the runs of one test. */
export interface Variation {
  readonly seed: number;
  readonly stalls: readonly Stall[];
  readonly delays: Delays;
}

/** The conditions that the first runs of a test have shown it to need. */
export interface TestSettings {
  /** The day on which the simulated clock starts, as the milliseconds of its midnight in UTC. */
  readonly dayMs: number;
  /** The simulated time after which the test counts as hung. */
  readonly limitMs: number;
  /** The system calls after which a busy run ends. It counts as hung if it has had a tenth of `limitMs`, and is aborted otherwise. */
  readonly callsMax: number;
  /** Whether the test gets all of ftest's own variables. */
  readonly inheritsEnvironment?: boolean;
  readonly yieldAt?: readonly string[];
}

export interface TestRun extends Variation, TestSettings {
  readonly test: TestId;
  /** Whether the outcome lists the places that the run has reached. */
  readonly takesCensus?: boolean;
  /** Whether the outcome of a hang has the stacks of native threads, which are slow to read. */
  readonly listsThreads?: boolean;
}

/** A thread or a goroutine of a test that has not ended. */
export interface WaitingThread {
  /** Such as `goroutine 7` or `thread 3 (worker)`. */
  readonly name: string;
  /** Such as `chan send` or `in pthread_mutex_lock`. */
  readonly state: string;
  /** Its innermost frames in the program's own code. */
  readonly frames: readonly SourceFrame[];
}

/** A `deadlock` has no thread that could ever run again. An `aborted` run needed something that the simulator lacks. */
export type Ending = 'passed' | 'skipped' | 'failed' | 'deadlock' | 'hang' | 'aborted';

/** The simulated times of a stall with `until` that has fired. */
export interface StallPeriod {
  readonly armedMs: number;
  readonly fromMs: number;
  readonly toMs: number;
  /** False if its `until` did not happen meanwhile, for example because that waits for the stalled thread. */
  readonly hasVisit: boolean;
}

export interface TestOutcome {
  readonly ending: Ending;
  /** The reason for an ending other than `passed`, such as `exited with code 1`. That of an aborted run is a whole clause. */
  readonly reason: string;
  /** The line of the output that names a crash or a failed assertion, without values that vary. Empty if there is none. */
  readonly symptom: string;
  /** Empty if the test passed. A long output loses its middle. */
  readonly output: string;
  /** The time of its last system call. */
  readonly simulatedMs: number;
  /** The number of its system calls, which approximates its cost. */
  readonly calls: number;
  /** The number of times that each stall has fired. */
  readonly hits: readonly number[];
  /** By the names of their places. Absent if the run has no stall with `until`. */
  readonly periods?: Readonly<Record<string, StallPeriod>>;
  /** A hash of the run's system calls and its output. */
  readonly digest: string;
  readonly threads: readonly WaitingThread[];
  readonly unmodelled: readonly UnmodelledFeature[];
  readonly census?: PlaceCensus;
  /** Present if the run was aborted in a loop that these yield points would interrupt. */
  readonly yieldAt?: readonly string[];
}

/** The number of visits of a place that a census records. */
export const censusVisitsMax = 12;

export const abortedOutcome = (reason: string): TestOutcome => ({
  ending: 'aborted',
  reason,
  symptom: '',
  output: '',
  simulatedMs: 0,
  calls: 0,
  hits: [],
  digest: '',
  threads: [],
  unmodelled: [],
});

export const isFailure = ({ ending }: TestOutcome): boolean =>
  ending === 'failed' || ending === 'deadlock' || ending === 'hang';

export const visitNameOf = ({ place, skip }: Visit): string => `${placeNameOf(place)} ${skip}`;

/** Returns the longest time by which the stalls can delay any thread. Those that end together count once. */
export function stalledMsOf(stalls: readonly Stall[]): number {
  const longest = new Map<string | number, number>();
  for (const [index, { until, count, timeMs }] of stalls.entries()) {
    const key = until === undefined ? index : visitNameOf(until);
    longest.set(key, Math.max(longest.get(key) ?? 0, count * timeMs));
  }
  return [...longest.values()].reduce((sum, ms) => sum + ms, 0);
}

/** No sleep in the simulator is shorter, and a timeout below this would also expire on Linux. */
export const shortestTimerMs = 1;

/** Every run has random stalls of this length, so a deadline with a smaller margin would expire without any other. */
const unnoticeableMs = 0.25;

/** Whether a variation changes only the order of threads. */
export const isOnlyOrder = ({ stalls, delays }: Variation): boolean =>
  stalledMsOf(stalls) < shortestTimerMs &&
  stalls.every(({ timeMs }) => timeMs <= unnoticeableMs) &&
  delayKinds.every((kind) => delays[kind] === undefined);

/** A run with the hash of its program. It has neither a path nor a command. */
export interface QueuedTest {
  readonly run: TestRun;
  readonly digest: string;
}
