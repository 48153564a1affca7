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
import { orderStallMs, plainVariation, VariationPlanner } from './variations.ts';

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

/** A test that has never passed is given up after this many failures, or this many aborted runs. */
const givenUpAfter = { failures: 40, aborts: 2 };

const failureKindsMax = 4;

/** Two failures are alike if they have the same key. */
export const failureKeyOf = ({ ending, reason, symptom }: TestOutcome): string =>
  ending === 'failed' ? `${reason} ${symptom}` : 'did not end';

/** Returns the run with only the stalls that have fired, which repeats in the same way. */
export function withFiredStalls({ run, outcome }: FinishedRun): FinishedRun {
  const stalls = run.stalls.flatMap((stall, index) =>
    outcome.hits[index]! > 0 ? { ...stall, count: outcome.hits[index]! } : [],
  );
  return { run: { ...run, stalls }, outcome: { ...outcome, hits: stalls.map(({ count }) => count) } };
}

const isPlain = ({ stalls, delays }: Variation): boolean => stalls.length + Object.keys(delays).length === 0;

const hasLongDelay = ({ stalls, delays }: Variation): boolean =>
  Object.keys(delays).length > 0 || stalls.some(({ timeMs }) => timeMs > orderStallMs);

const sizeOf = ({ stalls, delays }: Variation): number => stalledMsOf(stalls) + 100 * Object.keys(delays).length;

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
  /** The smallest run of each kind of failure, with short stalls and with long ones. */
  readonly #failures = new Map<string, { short?: FinishedRun; long?: FinishedRun }>();
  #planned = 0;

  constructor(test: TestId, search: SearchSettings, perform: PerformTest) {
    this.test = test;
    this.#random = randomStream(search.seed, `test ${test.program} ${test.name}`);
    this.planner = new VariationPlanner(this.#random, search.delayMsMax);
    this.settings = { dayMs: search.dayMs, limitMs: limitsMs.first };
    this.#search = search;
    this.#perform = perform;
  }

  get hasPassed(): boolean {
    return this.all.runs > this.all.failures;
  }

  /** One run for each kind of failure. A failure with short stalls comes first, because it cannot be a mere timeout. */
  get failures(): readonly FinishedRun[] {
    const kinds = [...this.#failures.values()];
    return [...kinds.flatMap(({ short }) => short ?? []), ...kinds.flatMap(({ short, long }) => (short ? [] : long!))];
  }

  /** @param choose Returns the next variation. Default: the planner's. */
  async search(choose = (): Variation => this.planner.next(), isOver = (): boolean => false): Promise<void> {
    let goesOn = await this.#begin();
    while (goesOn && this.#planned < this.#search.runsMax && !this.#isHopeless && !isOver()) {
      const { runsMax, batchMax } = this.#search;
      const size = Math.min(runsMax - this.#planned, Math.ceil(this.#planned / 2), batchMax);
      const runs = Array.from({ length: size }, () => this.#runOf(choose()));
      const outcomes = await Promise.all(runs.map((run) => this.#perform(run)));
      for (const [index, outcome] of outcomes.entries()) if (outcome) this.#record({ run: runs[index]!, outcome });
      goesOn = !outcomes.includes(undefined);
    }
  }

  get #isHopeless(): boolean {
    if (this.hasPassed) return false;
    const { failures, aborts } = givenUpAfter;
    return this.skip !== undefined || this.all.failures >= failures || this.abortedRuns >= aborts;
  }

  /** Stalls lead to further code, so ever rarer runs take another census. */
  #runOf(variation: Variation): TestRun {
    const number = ++this.#planned;
    const isPowerOfFour = (number & (number - 1)) === 0 && (number & 0x55555555) !== 0;
    return { test: this.test, ...variation, ...this.settings, ...(isPowerOfFour && { takesCensus: true }) };
  }

  /** Makes the first run, and repeats it with what it may have lacked. Returns false if the time is over. */
  async #begin(): Promise<boolean> {
    let run = this.#runOf(plainVariation(this.#random.below(2 ** 31)));
    let outcome = await this.#perform(run);
    while (outcome?.yieldAt !== undefined) {
      run = { ...run, yieldAt: outcome.yieldAt };
      this.settings = { ...this.settings, yieldAt: outcome.yieldAt };
      outcome = await this.#perform(run);
    }
    if (outcome === undefined) return false;
    if (!this.settings.inheritsEnvironment && (outcome.ending === 'failed' || outcome.ending === 'skipped')) {
      const inheriting = await this.#perform({ ...run, inheritsEnvironment: true });
      if (inheriting === undefined) return false;
      if (inheriting.ending !== outcome.ending) {
        this.settings = { ...this.settings, inheritsEnvironment: true };
        [run, outcome] = [{ ...run, inheritsEnvironment: true }, inheriting];
      }
    }
    if (outcome.ending === 'hang') this.settings = { ...this.settings, limitMs: limitsMs.margin };
    this.#record({ run, outcome });
    return true;
  }

  #record({ run, outcome }: FinishedRun): void {
    const { ending, census, simulatedMs, yieldAt } = outcome;
    if (census !== undefined) this.planner.learn(census.places, ending === 'passed' ? simulatedMs : undefined);
    Object.assign(this.withoutPlaces, census?.withoutPlaces);
    if (yieldAt !== undefined) this.settings = { ...this.settings, yieldAt };
    if (ending === 'skipped') this.skip ??= outcome;
    else if (ending === 'aborted') {
      this.abortedRuns++;
      this.firstAbort ??= outcome;
    } else this.#recordVerdict(withFiredStalls({ run, outcome }), isPlain(run));
  }

  #recordVerdict(finished: FinishedRun, wasPlain: boolean): void {
    const { run, outcome } = finished;
    if (outcome.ending === 'passed') {
      const limitMs = Math.min(limitsMs.first, limitsMs.margin + Math.ceil(limitsMs.factor * outcome.simulatedMs));
      if (!this.hasPassed) this.settings = { ...this.settings, limitMs };
      this.harmlessFeatures.add(...outcome.unmodelled);
    }
    for (const rate of wasPlain ? [this.all, this.plain] : [this.all]) {
      rate.runs++;
      if (isFailure(outcome)) rate.failures++;
    }
    const key = failureKeyOf(outcome);
    if (!isFailure(outcome) || (!this.#failures.has(key) && this.#failures.size === failureKindsMax)) return;
    const smallest = getOrInsert(this.#failures, key, (): { short?: FinishedRun; long?: FinishedRun } => ({}));
    const group = hasLongDelay(run) ? 'long' : 'short';
    // A run with stalls is preferred, because they say where the test is weak.
    const rankOf = (variation: Variation): number => (isPlain(variation) ? Number.MAX_VALUE : sizeOf(variation));
    if (smallest[group] === undefined || rankOf(run) < rankOf(smallest[group].run)) smallest[group] = finished;
  }
}
