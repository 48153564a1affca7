/** The search of one test. Its runs depend only on the seed and on its own earlier runs, so they are the same with any number of workers. */
import { getOrInsert } from '../../checkers/group-by.ts';
import { UnmodelledFeatures } from '../../harness/results/unmodelled.ts';
import { type Random, randomStream } from '../../harness/support/random.ts';
import type { FailureRate } from '../model/results.ts';
import {
  isFailure,
  stalledMsOf,
  type TestId,
  type TestOutcome,
  type TestRun,
  type TestSettings,
  type Variation,
} from '../model/test-run.ts';
import { type FinishedRun, hasFalseOverlap, withFiredStalls } from './finished-run.ts';
import { isPlain, orderStallMs, plainVariation, VariationPlanner } from './variations.ts';

/**
 * Resolves with undefined if the time is over.
 *
 * @param isUrgent Set if an earlier run has no result without this one.
 */
export type PerformTest = (run: TestRun, isUrgent?: boolean) => Promise<TestOutcome | undefined>;

export interface SearchSettings {
  readonly seed: number;
  readonly dayMs: number;
  /** The limit for the stalls of one run together. */
  readonly delayMsMax: number;
  readonly runsMax: number;
  /** The most runs of one test that are in flight together. */
  readonly batchMax: number;
}

/** The first run may last as long as Go allows a test. Later runs get a margin and a multiple of the first run that has passed. */
const limitsMs = { first: 600_000, margin: 60_000, factor: 10 };

/** The same for system calls. Heartbeats go on during a hang, and would make each simulated minute cost a real one. */
const limitsOfCalls = { first: 2_000_000, margin: 200_000, factor: 10 };

/** A test that has never passed is given up after this many failures, aborted runs, or system calls. */
const givenUpAfter = { failures: 40, aborts: 2, calls: limitsOfCalls.first };

/** One failure may be chance, and does not show that the test lacks a variable. */
const firstRunsMax = 3;

/** Fewer runs that all pass are no verdict. */
export const runsMin = 5;

const failureKindsMax = 4;

/** A census stops the program at each visit that it records. This many cost less than the start of a run. */
const cheapCensusVisits = 256;

/** Two failures are alike if they have the same key. */
export const failureKeyOf = ({ ending, reason, symptom }: TestOutcome): string =>
  ending === 'failed' ? `${reason} ${symptom}` : 'did not end';

/** Short stalls come first, because their failure cannot be a mere timeout. An overlap names both sides of a race. */
const variationKinds = ['short', 'overlap', 'long'] as const;

type VariationKind = (typeof variationKinds)[number];

function kindOf(finished: FinishedRun): VariationKind {
  const { stalls, delays } = finished.run;
  if (Object.keys(delays).length === 0 && stalls.every(({ timeMs }) => timeMs <= orderStallMs)) return 'short';
  return stalls.some(({ until }) => until !== undefined) && !hasFalseOverlap(finished) ? 'overlap' : 'long';
}

const sizeOf = ({ stalls, delays }: Variation): number => stalledMsOf(stalls) + 100 * Object.keys(delays).length;

/** Prefers a run with few features that are not modelled, and then one with few stalls. No stall is worst, because stalls name a line. */
function isBetterExample(one: FinishedRun, other: FinishedRun): boolean {
  const rankOf = ({ run }: FinishedRun): number => (isPlain(run) ? Number.MAX_VALUE : sizeOf(run));
  return (one.outcome.unmodelled.length - other.outcome.unmodelled.length || rankOf(one) - rankOf(other)) < 0;
}

export class TestSearch {
  readonly test: TestId;
  readonly planner: VariationPlanner;
  readonly all = { runs: 0, failures: 0 } satisfies FailureRate;
  readonly plain = { runs: 0, failures: 0 } satisfies FailureRate;
  /** The features that passing runs have used, and that therefore do not explain a failure. */
  readonly harmlessFeatures = new UnmodelledFeatures();
  /** The reason for each executable without places, by its path. */
  readonly withoutPlaces: Record<string, string> = {};
  settings: TestSettings;
  abortedRuns = 0;
  firstAbort: TestOutcome | undefined;
  /** Set if the test has skipped itself. */
  skip: TestOutcome | undefined;
  readonly #random: Random;
  readonly #search: SearchSettings;
  readonly #perform: PerformTest;
  /** The smallest run of each kind of failure, for each kind of variation. */
  readonly #failures = new Map<string, Map<VariationKind, FinishedRun>>();
  #planned = 0;
  #calls = 0;
  #censusVisits = 0;

  constructor(test: TestId, search: SearchSettings, perform: PerformTest) {
    this.test = test;
    this.#random = randomStream(search.seed, `test ${test.program} ${test.name}`);
    this.planner = new VariationPlanner(this.#random, search.delayMsMax);
    this.settings = { dayMs: search.dayMs, limitMs: limitsMs.first, callsMax: limitsOfCalls.first };
    this.#search = search;
    this.#perform = perform;
  }

  /** Whether it has had enough runs for a verdict without both a pass and a failure. */
  get isSufficient(): boolean {
    return this.all.runs >= Math.min(runsMin, this.#search.runsMax) || this.#isHopeless;
  }

  get hasPassed(): boolean {
    return this.all.runs > this.all.failures;
  }

  /** The best run for each kind of failure, in the order of `variationKinds`. */
  get failures(): readonly FinishedRun[] {
    const rankOf = (finished: FinishedRun): number => variationKinds.indexOf(kindOf(finished));
    return [...this.#failures.keys()].map((key) => this.examplesOf(key)[0]!).sort((a, b) => rankOf(a) - rankOf(b));
  }

  /** Returns the kept runs of one kind of failure, the best first. */
  examplesOf(failureKey: string): readonly FinishedRun[] {
    return variationKinds.flatMap((kind) => this.#failures.get(failureKey)?.get(kind) ?? []);
  }

  /** @param choose Returns the next variation. Default: the planner's. */
  async search(choose = (): Variation => this.planner.next(), isOver = (): boolean => false): Promise<void> {
    let goesOn = await this.#begin();
    while (goesOn && this.#planned < this.#search.runsMax && !this.#isHopeless && !isOver()) {
      const { runsMax, batchMax } = this.#search;
      const size = Math.min(runsMax - this.#planned, Math.ceil(this.#planned / 2), batchMax);
      const runs = Array.from({ length: size }, () => this.#runOf(choose()));
      const finished = await Promise.all(runs.map((run) => this.#performWithYields(run)));
      for (const each of finished) if (each !== undefined) this.#record(each);
      goesOn = !finished.includes(undefined);
    }
  }

  get #isHopeless(): boolean {
    if (this.hasPassed) return false;
    const { failures, aborts, calls } = givenUpAfter;
    if (this.#calls >= calls) return true;
    return this.skip !== undefined || this.all.failures >= failures || this.abortedRuns >= aborts;
  }

  /** Stalls lead to further code. Each run takes a census if that is cheap, and otherwise ever rarer ones do. */
  #runOf(variation: Variation): TestRun {
    const number = ++this.#planned;
    const isPowerOfFour = (number & (number - 1)) === 0 && (number & 0x55555555) !== 0;
    const takesCensus = isPowerOfFour || this.#censusVisits <= cheapCensusVisits;
    return { test: this.test, ...variation, ...this.settings, ...(takesCensus && { takesCensus }) };
  }

  /** Makes the first runs, and decides whether the test needs ftest's own variables. Returns false if the time was over before any. */
  async #begin(): Promise<boolean> {
    const seeds = Array.from({ length: firstRunsMax }, () => this.#random.below(2 ** 31));
    const own = await this.#untilNoFailure(seeds, {});
    const ending = own.at(-1)?.outcome.ending;
    const mayLack = !this.settings.inheritsEnvironment && (ending === 'failed' || ending === 'skipped');
    const inheriting = mayLack ? await this.#untilNoFailure(seeds, { inheritsEnvironment: true }) : [];
    const helps = inheriting.length > 0 && inheriting.at(-1)!.outcome.ending !== ending;
    if (helps) this.settings = { ...this.settings, inheritsEnvironment: true };
    // A test that has skipped itself might have run with the variables.
    const isUndecided = mayLack && ending === 'skipped' && inheriting.length === 0;
    const kept = isUndecided ? [] : helps ? inheriting : own;
    for (const finished of kept) this.#record(finished);
    this.#planned = kept.length;
    return kept.length > 0;
  }

  /** Makes plain runs as long as they fail, and the time is not over. */
  async #untilNoFailure(seeds: readonly number[], fields: Partial<TestSettings>): Promise<FinishedRun[]> {
    const all: FinishedRun[] = [];
    for (const seed of seeds) {
      const run = { test: this.test, ...plainVariation(seed), ...this.settings, ...fields, takesCensus: true };
      const finished = await this.#performWithYields(run, all.length > 0 || fields.inheritsEnvironment);
      if (finished !== undefined) all.push(finished);
      if (finished?.outcome.ending !== 'failed') break;
    }
    return all;
  }

  /** Repeats a run that has stayed in a loop, with a yield point there. */
  async #performWithYields(run: TestRun, isUrgent = false): Promise<FinishedRun | undefined> {
    const outcome = await this.#perform(run, isUrgent);
    const yieldAt = outcome?.yieldAt;
    return yieldAt === undefined ? outcome && { run, outcome } : this.#performWithYields({ ...run, yieldAt }, true);
  }

  #record({ run, outcome }: FinishedRun): void {
    const { ending, census, simulatedMs } = outcome;
    const { yieldAt } = run;
    this.#calls += outcome.calls;
    const fired = withFiredStalls({ run, outcome });
    if (census !== undefined) {
      this.planner.learn(census.places, fired.run, ending === 'passed' ? simulatedMs : undefined);
      this.#censusVisits = census.places.reduce((sum, { timesNs }) => sum + timesNs.length, 0);
      Object.assign(this.withoutPlaces, census.withoutPlaces);
    }
    if (yieldAt !== undefined) this.settings = { ...this.settings, yieldAt };
    if (ending === 'skipped') this.skip ??= outcome;
    else if (ending === 'aborted') {
      this.abortedRuns++;
      this.firstAbort ??= outcome;
    } else this.#recordVerdict(fired, isPlain(run));
  }

  #recordVerdict(finished: FinishedRun, wasPlain: boolean): void {
    const { outcome } = finished;
    if (outcome.ending === 'passed') {
      const limitMs = Math.min(limitsMs.first, limitsMs.margin + Math.ceil(limitsMs.factor * outcome.simulatedMs));
      const callsMax = limitsOfCalls.margin + limitsOfCalls.factor * outcome.calls;
      if (!this.hasPassed) this.settings = { ...this.settings, limitMs, callsMax };
      this.harmlessFeatures.add(...outcome.unmodelled);
    }
    for (const rate of wasPlain ? [this.all, this.plain] : [this.all]) {
      rate.runs++;
      if (isFailure(outcome)) rate.failures++;
    }
    const key = failureKeyOf(outcome);
    if (!isFailure(outcome) || (!this.#failures.has(key) && this.#failures.size === failureKindsMax)) return;
    const smallest = getOrInsert(this.#failures, key, () => new Map<VariationKind, FinishedRun>());
    const earlier = smallest.get(kindOf(finished));
    if (earlier === undefined || isBetterExample(finished, earlier)) smallest.set(kindOf(finished), finished);
  }
}
