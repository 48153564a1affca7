/**
 * Decides whose fault a scenario's unexpected error is, such as a TypeError on a missing row. One run cannot show that. If the
 * scenario passes in another run, its code works, and the application must have behaved differently.
 */

import { withOptions } from '../options/spec-options.ts';
import { type Results, reproduceCommand } from '../results/results.ts';
import { type RequestCounts, type ScenarioVerdict, scenarioVerdictOf } from '../scenarios/scenario-result.ts';
import type { TestSpec } from '../spec/spec.ts';

/** A test that throws in every run would otherwise keep all of its runs in memory. */
const suspectsMax = 1000;

interface Suspect<Run> extends Pick<RequestCounts, 'disturbed' | 'servedKinds'> {
  readonly run: Run;
}

/**
 * Collects the runs of one scenario. A run in which faults broke requests may have passed by skipping the code that handles a
 * successful reply. It is evidence against a suspect only if no more of its requests broke, or as many kinds were served.
 */
export class ScenarioErrors<Run> {
  /** The extremes among the runs that passed. */
  #disturbedMin = Number.POSITIVE_INFINITY;
  #servedKindsMax = Number.NEGATIVE_INFINITY;
  #suspects: Suspect<Run>[] = [];

  /** Returns the runs, including earlier ones, whose errors are now known to be violations. */
  add({ valid, requests, ifOthersPass }: ScenarioVerdict, run: Run | undefined): readonly Run[] {
    const { disturbed = 0, servedKinds = 0 } = requests ?? {};
    if (valid === true) {
      this.#disturbedMin = Math.min(this.#disturbedMin, disturbed);
      this.#servedKindsMax = Math.max(this.#servedKindsMax, servedKinds);
    }
    if (ifOthersPass !== undefined && run !== undefined) this.#suspects.push({ run, disturbed, servedKinds });
    const confirmed = this.#suspects.filter((each) => this.#isConfirmed(each));
    this.#suspects = this.#suspects.filter((each) => !this.#isConfirmed(each)).slice(0, suspectsMax);
    return confirmed.map((each) => each.run);
  }

  /** Whether some run has an unexpected error that is not known to be a violation. */
  get hasSuspects(): boolean {
    return this.#suspects.length > 0;
  }

  #isConfirmed({ disturbed, servedKinds }: Suspect<Run>): boolean {
    return disturbed >= this.#disturbedMin || (servedKinds > 0 && servedKinds <= this.#servedKindsMax);
  }
}

/** Returns a test whose unexpected error is a violation even in a single run. */
export const failingOnError = (spec: TestSpec): TestSpec => withOptions(spec, { failOnError: true });

/** Whether a run is unknown, but would be invalid if its scenario passed in another run. */
export const isSuspect = (results: Results): boolean =>
  results.valid === 'unknown' && scenarioVerdictOf(results)?.ifOthersPass !== undefined;

/** Returns the results that a suspect run would have had with `failingOnError`, except for the headline. */
export function asViolation(results: Results, spec: TestSpec): Results {
  const { ifOthersPass, ...verdict } = scenarioVerdictOf(results) as ScenarioVerdict;
  return {
    ...results,
    valid: false,
    checkers: { ...results.checkers, scenario: { ...verdict, ...ifOthersPass } },
    reproduce: reproduceCommand(failingOnError({ ...spec, seed: results.seed })),
  };
}
