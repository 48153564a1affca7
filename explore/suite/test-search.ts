/** The search of one test. Its runs depend only on the seed and on its own earlier runs, so they are the same with any number of workers. */
import { getOrInsert } from '../../checkers/group-by.ts';
import { UnmodelledFeatures } from '../../harness/results/unmodelled.ts';
import type { FailureRate } from '../../harness/suite/results.ts';
import {
  isFailure,
  stalledMsOf,
  type TestId,
  type TestOutcome,
  type TestRun,
  type TestSettings,
  type Variation,
} from '../../harness/suite/test-run.ts';
import { type Random, randomStream } from '../../harness/support/random.ts';
import { isPlain, orderStallMs, plainVariation, VariationPlanner } from './variations.ts';

/** Resolves with undefined if the time is over. */
export type PerformTest = (run: TestRun) => Promise<TestOutcome | undefined>;

export interface FinishedRun {
  readonly run: TestRun;
  readonly outcome: TestOutcome;
}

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

const runsMin = 5;

const failureKindsMax = 4;

/** A census stops the program at each visit that it records. This many cost less than the start of a run. */
const cheapCensusVisits = 256;

/** Two failures are alike if they have the same key. */
export const failureKeyOf = ({ ending, reason, symptom }: TestOutcome): string =>
  ending === 'failed' ? `${reason} ${symptom}` : 'did not end';

/** Returns the run with only the stalls that have fired, which repeats in the same way. */
export function withFiredStalls({ run, outcome }: FinishedRun): FinishedRun {
  const isTimed = run.stalls.some(({ until }, index) => until !== undefined && outcome.hits[index]! > 0);
  const stalls = run.stalls.flatMap((stall, index) => {
    // It may have fired in the run that timed the others.
    if (isTimed && stall.until === undefined) return stall;
    return outcome.hits[index]! > 0 ? { ...stall, count: outcome.hits[index]! } : [];
  });
  return { run: { ...run, stalls }, outcome: { ...outcome, hits: stalls.map(({ count }) => count) } };
}

/** Short stalls come first, because their failure cannot be a mere timeout. An overlap names both sides of a race. */
const variationKinds = ['short', 'overlap', 'long'] as const;

type VariationKind = (typeof variationKinds)[number];

function kindOf({ stalls, delays }: Variation): VariationKind {
  if (Object.keys(delays).length === 0 && stalls.every(({ timeMs }) => timeMs <= orderStallMs)) return 'short';
  return stalls.some(({ until }) => until !== undefined) ? 'overlap' : 'long';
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
    const rankOf = ({ run }: FinishedRun): number => variationKinds.indexOf(kindOf(run));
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

  /** Makes the first runs, and decides whether the test needs ftest's own variables. Returns false if the time is over. */
  async #begin(): Promise<boolean> {
    const seeds = Array.from({ length: firstRunsMax }, () => this.#random.below(2 ** 31));
    const own = await this.#untilNoFailure(seeds, {});
    const ending = own?.at(-1)?.outcome.ending;
    const mayLack = !this.settings.inheritsEnvironment && (ending === 'failed' || ending === 'skipped');
    const inheriting = mayLack ? await this.#untilNoFailure(seeds, { inheritsEnvironment: true }) : own;
    if (own === undefined || inheriting === undefined) return false;
    const helps = mayLack && inheriting.at(-1)!.outcome.ending !== ending;
    if (helps) this.settings = { ...this.settings, inheritsEnvironment: true };
    for (const finished of helps ? inheriting : own) this.#record(finished);
    this.#planned = (helps ? inheriting : own).length;
    return true;
  }

  /** Makes plain runs as long as they fail. Returns undefined if the time is over. */
  async #untilNoFailure(seeds: readonly number[], fields: Partial<TestSettings>): Promise<FinishedRun[] | undefined> {
    const all: FinishedRun[] = [];
    for (const seed of seeds) {
      const run = { test: this.test, ...plainVariation(seed), ...this.settings, ...fields, takesCensus: true };
      const finished = await this.#performWithYields(run);
      if (finished === undefined) return undefined;
      all.push(finished);
      if (finished.outcome.ending !== 'failed') break;
    }
    return all;
  }

  /** Repeats a run that has stayed in a loop, with a yield point there. */
  async #performWithYields(run: TestRun): Promise<FinishedRun | undefined> {
    const outcome = await this.#perform(run);
    const yieldAt = outcome?.yieldAt;
    return yieldAt === undefined ? outcome && { run, outcome } : this.#performWithYields({ ...run, yieldAt });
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
    const { run, outcome } = finished;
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
    const earlier = smallest.get(kindOf(run));
    if (earlier === undefined || isBetterExample(finished, earlier)) smallest.set(kindOf(run), finished);
  }
}
