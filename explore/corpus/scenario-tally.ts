/** Combines the verdicts of a search's scenarios, because some conclusions need more than one run. */

import { getOrInsert } from '../../checkers/group-by.ts';
import { ScenarioErrors } from '../../harness/results/scenario-errors.ts';
import { nameScenario } from '../../harness/scenarios/scenario.ts';
import type { ScenarioGap, ScenarioVerdict } from '../../harness/scenarios/scenario-result.ts';
import { hasFaults, type TestSpec } from '../../harness/spec/spec.ts';
import type { JobReport } from '../runs/job.ts';
import type { FiredFault } from './cause-windows.ts';

interface ReportedRun {
  readonly fired: FiredFault | undefined;
  readonly report: JobReport;
}

/** The runs of one scenario. */
class Runs {
  readonly errors = new ScenarioErrors<ReportedRun>();
  hasTestError = false;
  hasUnexplainedRun = false;
  #hasRequest = false;
  #hasAnswer = false;
  readonly #firstWarnings = new Map<ScenarioGap['kind'], string>();
  /** The kinds of gap that some run has closed. */
  readonly #closed = new Set<ScenarioGap['kind']>();

  add(
    { valid, isTestError = false, isUnexplained = false, requests, gaps = [] }: ScenarioVerdict,
    spec: TestSpec,
  ): void {
    this.hasTestError ||= isTestError;
    this.hasUnexplainedRun ||= isUnexplained;
    this.#hasRequest ||= requests !== undefined && requests.sent > 0;
    this.#hasAnswer ||= requests === undefined || requests.answered > 0;
    for (const { kind, warning } of gaps) getOrInsert(this.#firstWarnings, kind, () => warning);
    if (valid !== true) return;
    const tested: ScenarioGap['kind'][] = hasFaults(spec)
      ? ['no-success', 'no-overlap', 'late-requests']
      : ['no-success'];
    for (const kind of tested) if (!gaps.some((gap) => gap.kind === kind)) this.#closed.add(kind);
  }

  get isUnanswered(): boolean {
    return this.#hasRequest && !this.#hasAnswer;
  }

  get warnings(): readonly string[] {
    return [...this.#firstWarnings].flatMap(([kind, warning]) => (this.#closed.has(kind) ? [] : warning));
  }
}

export class ScenarioTally {
  readonly #byName = new Map<string, Runs>();

  /** Returns the runs, including earlier ones, whose unexpected errors have now become findings. */
  record(spec: TestSpec, report: JobReport, fired?: FiredFault): readonly ReportedRun[] {
    const { scenario, suspect } = report;
    if (scenario === undefined) return [];
    const runs = getOrInsert(this.#byName, spec.workload, () => new Runs());
    runs.add(scenario, spec);
    return runs.errors.add(
      scenario,
      suspect && { fired, report: { ...report, lines: {}, sites: [], findings: [suspect] } },
    );
  }

  /** The reasons why finding nothing is inconclusive, one clause each. */
  get doubts(): readonly string[] {
    return [...this.#byName].flatMap(([name, { hasTestError, hasUnexplainedRun, isUnanswered, errors }]) => [
      ...(hasTestError ? [`the ${nameScenario(name)} has an error`] : []),
      ...(isUnanswered ? [`every request of the ${nameScenario(name)} got a 404, a server error, or no reply`] : []),
      ...(hasUnexplainedRun
        ? [`a run of the ${nameScenario(name)} failed in a way that its faults may not explain`]
        : []),
      ...(errors.hasSuspects ? [`the ${nameScenario(name)} threw an error, and no comparable run passed`] : []),
    ]);
  }

  /** The gaps that no run has closed, one sentence each. */
  get warnings(): readonly string[] {
    const isOnly = this.#byName.size === 1;
    return [...this.#byName].flatMap(([name, { warnings }]) =>
      warnings.map((text) => (isOnly ? text : `${name}: ${text}`)),
    );
  }
}
