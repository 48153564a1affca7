/** Aggregates the results of many runs. */

import { writeFileSync } from 'node:fs';
import { worst } from '../../checkers/checker.ts';
import { type Activity, addActivity } from '../../harness/results/activity.ts';
import { warningsOfErrors } from '../../harness/results/errors-without-faults.ts';
import { GapTally } from '../../harness/results/gaps.ts';
import type { FailedRun, ListedRun, Results, RunsResults, SeedRange } from '../../harness/results/results.ts';
import { type RunGap, warningsOfGaps } from '../../harness/results/run-gap-kinds.ts';
import { describeUnreached } from '../../harness/results/tested.ts';
import { describeUnmodelled, UnmodelledFeatures } from '../../harness/results/unmodelled.ts';
import { scenarioVerdictOf } from '../../harness/scenarios/scenario-result.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { renderJunit, renderJunitError } from '../../reports/ci/junit.ts';
import { describeVerdict } from '../../reports/explain/verdict.ts';

/** Runs beyond this number are counted but not listed. */
const listedMax = 100;

/** The facts that the individual results do not contain. */
interface RunsContext extends Pick<RunsResults, 'firstFailure' | 'interrupted' | 'missingShards'> {
  readonly isStrict: boolean;
}

/** Accumulates results, which must be added in seed order. */
export class RunsSum {
  #runs = 0;
  #activity: Activity | undefined;
  readonly #seeds: SeedRange[] = [];
  #failed = 0;
  #unknown = 0;
  readonly #unexpected: FailedRun[] = [];
  readonly #expected: FailedRun[] = [];
  readonly #unknownRuns: ListedRun[] = [];
  #coveragePointsNotReached: readonly string[] | undefined;
  /** The warnings of the run that had the fewest. */
  #warnings: readonly string[] | undefined;
  /** The first warning about errors without faults. Unlike a gap in coverage, another run does not make up for it. */
  #errors: readonly string[] = [];

  /** The first warnings about flaws in a scenario's code, for which another run does not make up either. */
  #misuses: readonly string[] = [];
  /** The unmodelled features that any run used. */
  readonly #unmodelled = new UnmodelledFeatures();
  readonly #gaps = new GapTally<RunGap>();

  add(results: Results): void {
    const { valid, seed, expected, reproduce, tested, errorsWithoutFaults = [] } = results;
    const errors = warningsOfErrors(errorsWithoutFaults);
    const listedSeparately = [...errors, ...describeUnmodelled(results.unmodelled), ...warningsOfGaps(results.gaps)];
    const warnings = results.warnings?.filter((warning) => !listedSeparately.includes(warning)) ?? [];
    this.#gaps.add(...(results.gaps ?? []));
    this.#unmodelled.add(...(results.unmodelled ?? []));
    if (this.#errors.length === 0) this.#errors = errors.map((warning) => `With seed ${seed}, ${warning}`);
    const { gaps = [] } = scenarioVerdictOf(results) ?? {};
    if (this.#misuses.length === 0)
      this.#misuses = gaps.flatMap(({ kind, warning }) => (kind === 'misuse' ? warning : []));
    this.#runs++;
    this.#activity = addActivity(this.#activity, results.activity);
    const range = this.#seeds.at(-1);
    if (range?.last === seed - 1) this.#seeds.splice(-1, 1, { first: range.first, last: seed });
    else this.#seeds.push({ first: seed, last: seed });
    if (valid === false) {
      this.#failed++;
      const list = expected === null ? this.#unexpected : this.#expected;
      if (list.length < listedMax) list.push({ seed, reason: describeVerdict(results), reproduce, expected });
    } else if (valid === 'unknown') {
      this.#unknown++;
      const list = this.#unknownRuns;
      if (list.length < listedMax) list.push({ seed, reason: describeVerdict(results), reproduce });
    }
    const { coveragePointsNotReached = [] } = tested ?? {};
    this.#coveragePointsNotReached = (this.#coveragePointsNotReached ?? coveragePointsNotReached).filter((name) =>
      coveragePointsNotReached.includes(name),
    );
    if (warnings.length < (this.#warnings?.length ?? Number.POSITIVE_INFINITY)) this.#warnings = warnings;
  }

  results({ firstFailure, interrupted, isStrict, missingShards = [] }: RunsContext): RunsResults {
    const untested = this.#untested();
    const isComplete = !interrupted && missingShards.length === 0;
    const isTested = !isStrict || untested.length === 0;
    return {
      valid: worst([this.#failed === 0, this.#unknown === 0 && isComplete && isTested ? true : 'unknown']),
      runs: this.#runs,
      ...(this.#activity && { activity: this.#activity }),
      seeds: this.#seeds,
      failed: this.#failed,
      unknown: this.#unknown,
      failedRuns: [...this.#unexpected, ...this.#expected].slice(0, listedMax),
      unknownRuns: this.#unknownRuns,
      untested,
      ...(this.#gaps.all.length > 0 && { gaps: this.#gaps.all }),
      firstFailure,
      interrupted,
      ...(missingShards.length === 0 ? {} : { missingShards }),
    };
  }

  /** Describes the gaps in the combined coverage. */
  #untested(): readonly string[] {
    const coveragePoints = this.#coveragePointsNotReached ?? [];
    const unreached = coveragePoints.length === 0 ? [] : [describeUnreached('No run has', coveragePoints)];
    const unmodelled = describeUnmodelled(this.#unmodelled.all);
    return [...new Set([...this.#errors, ...this.#misuses, ...unmodelled, ...(this.#warnings ?? []), ...unreached])];
  }
}

/** Writes one JUnit file for all runs. The failing run appears as it was stored, so that it names its report. */
export function writeRunsJunit(
  path: string,
  spec: TestSpec,
  each: readonly Results[],
  { firstFailure }: RunsResults,
): void {
  const stored = each.map((results) => (results.seed === firstFailure?.seed ? firstFailure : results));
  writeFileSync(path, renderJunit(stored.map((results) => ({ spec: { ...spec, seed: results.seed }, results }))));
}

/** Writes an error to JUnit files, so that CI shows why the test has no verdict. Returns the error. */
export function reportedToJunit(error: unknown, spec: TestSpec, ...paths: readonly (string | undefined)[]): unknown {
  try {
    for (const path of paths) if (path !== undefined) writeFileSync(path, renderJunitError(spec, error));
  } catch {
    // A full disk must not hide the original error.
  }
  return error;
}
