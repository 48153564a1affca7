/** The verdicts of `runMany` that depend on several runs of a scenario. */
import { worst } from '../../checkers/checker.ts';
import type { Results } from '../results/results.ts';
import { scenarioVerdictOf } from '../scenarios/scenario-result.ts';
import type { TestSpec } from '../spec/spec.ts';
import { asViolation, failingOnError, isSuspect, ScenarioErrors } from './scenario-errors.ts';

/** Keeps the results of a scenario's runs, because a later run can change the verdict of an earlier one. */
export class ScenarioRuns {
  readonly #specOf: (seed: number) => TestSpec;
  readonly #keepGoing: boolean;
  readonly #errors = new ScenarioErrors<Results>();
  readonly #bySeed = new Map<number, Results>();
  /** The seeds whose unexpected errors have turned out to be violations. */
  readonly #confirmed = new Set<number>();

  constructor(specOf: (seed: number) => TestSpec, keepGoing: boolean) {
    this.#specOf = specOf;
    this.#keepGoing = keepGoing;
  }

  /** Whether a violation has ended the series. Runs that were already in flight do not count. */
  get isOver(): boolean {
    return this.#confirmed.size > 0 && !this.#keepGoing;
  }

  get all(): readonly Results[] {
    return [...this.#bySeed.values()];
  }

  /** The test that reproduces the invalid run with the lowest seed. */
  get firstFailure(): TestSpec | undefined {
    const seed = this.all.find(({ valid }) => valid === false)?.seed;
    if (seed === undefined) return undefined;
    return this.#confirmed.has(seed) ? failingOnError(this.#specOf(seed)) : this.#specOf(seed);
  }

  /** Adds the run with the next seed, and returns its results as far as they are known. */
  add(results: Results): Results {
    this.#bySeed.set(results.seed, results);
    const verdict = scenarioVerdictOf(results);
    const confirmed = verdict ? this.#errors.add(verdict, isSuspect(results) ? results : undefined) : [];
    for (const each of confirmed) {
      this.#confirmed.add(each.seed);
      this.#bySeed.set(each.seed, asViolation(each, this.#specOf(each.seed)));
    }
    return this.#bySeed.get(results.seed) as Results;
  }

  /**
   * Repeats a simulated run that passed. If it fails now, the scenario's failures come from variables that outlive a run, and
   * become unknown.
   */
  async checkForKeptState(repeat: (seed: number) => Promise<Results | undefined>): Promise<void> {
    const hasVerdict = (valid: boolean) => (results: Results) => scenarioVerdictOf(results)?.valid === valid;
    const passed = this.all.find(hasVerdict(true));
    const failed = this.all.filter((each) => hasVerdict(false)(each) && each.seed > (passed?.seed ?? each.seed));
    if (passed === undefined || failed.length === 0) return;
    const repeated = await repeat(passed.seed);
    if (repeated === undefined || hasVerdict(true)(repeated)) return;
    for (const { headline: _, ...results } of failed) {
      const reason = `the scenario seems to keep state between runs, because seed ${passed.seed} passed at first, but not when it was repeated. Declare its variables inside it; hooks such as beforeEach run once for all runs. ${scenarioVerdictOf(results)?.reason}`;
      const { determinism: _explained, ...others } = results.checkers;
      const checkers = { ...others, scenario: { valid: 'unknown' as const, reason, isTestError: true } };
      const valid = worst(Object.values(checkers).map((verdict) => verdict.valid));
      this.#bySeed.set(results.seed, { ...results, checkers, valid });
    }
  }
}
