/** Connects the search for the cause of an application's failure to the simulator. */

import { shownStep } from '../../../application/causes/step-details.ts';
import { registerCredentialsOf } from '../../../application/credentials/credential-finder.ts';
import { readAudit } from '../../../application/sql/audit-file.ts';
import { loadSqlParser } from '../../../application/sql/sql-parser.ts';
import { CauseSearch } from '../../../explore/causes/cause-search.ts';
import { isSameViolation, violationOf } from '../../../explore/runs/violation.ts';
import { type ChangedRun, inconclusive } from '../../../harness/explanations/application-trace.ts';
import type { ProgramStep } from '../../../harness/recording/program-steps.ts';
import { sumOf } from '../../../harness/results/boot-plan.ts';
import { unrecorded } from '../../../harness/run/memory-journal.ts';
import type { Registry } from '../../../harness/run/resolved-test.ts';
import type { Intervention } from '../../../harness/spec/intervention.ts';
import { nodeIdsOf } from '../../../harness/spec/spec.ts';
import { applicationTraceOf } from '../../../reports/explain/application-steps.ts';
import { performUnwatched, type TestedRun } from '../perform.ts';
import type { ExperimentControls } from './experiment-controls.ts';

/** The number of experiments for one failure. It is lower if each has to boot a large application. */
const runsMax = { usual: 12, costly: 7 };
const costlyStartMin = 30_000;

function runsMaxFor({ results: { cost } }: TestedRun): number {
  const start = cost === undefined ? 0 : sumOf(cost.nativeStarts) + sumOf(cost.nodejsStarts) - (cost.shared ?? 0);
  return start < costlyStartMin ? runsMax.usual : runsMax.costly;
}

/** A scenario that came to its end counts, even if it had too few replies or faults to be valid. */
function hasPassed({ results: { valid, checkers }, history }: TestedRun, failedChecker: string): boolean {
  const { scenario, audit } = checkers;
  const hasEnded = scenario === undefined || [...history.ops()].some(({ value }) => value === 'passed');
  const isChecked = failedChecker === 'scenario' ? scenario !== undefined : checkers[failedChecker]?.valid === true;
  return valid !== false && hasEnded && isChecked && audit?.valid !== 'unknown';
}

/** Adds the application's trace to a failed run, and its cause if experiments confirm one. Aborting ends the experiments. */
export async function withCause(
  outcome: TestedRun,
  recorded: readonly ProgramStep[],
  registry: Registry,
  { signal, perform = performUnwatched }: ExperimentControls,
): Promise<TestedRun> {
  const { spec, results, history } = outcome;
  const nodeIds = nodeIdsOf(spec);
  if (recorded.some(({ decoded }) => decoded && 'sql' in decoded)) await loadSqlParser();
  const { faults, requests, steps } = applicationTraceOf(recorded, history, nodeIds);
  const applicationTrace = { requests, steps: steps.map(shownStep) };
  const violation = violationOf(results);
  if (violation === undefined || results.checkers.determinism !== undefined) return { ...outcome, applicationTrace };

  const repeat = async (intervention: Intervention): Promise<ChangedRun> => {
    if (signal?.aborted) return inconclusive;
    let steps: readonly ProgramStep[] = [];
    const programSteps = (all: readonly ProgramStep[]): void => {
      steps = all;
      registerCredentialsOf(all);
    };
    const journal = { ...unrecorded, programSteps, announce() {} };
    // The finding stands even if the application cannot cope with an experiment.
    const run = await perform({ ...spec, intervention }, registry, journal, signal).catch(() => undefined);
    if (run === undefined || signal?.aborted) return inconclusive;
    return {
      hasPassed: hasPassed(run, violation.checker),
      hasFailed: isSameViolation(violation, violationOf(run.results)),
      steps: applicationTraceOf(steps, run.history, nodeIds).steps,
    };
  };
  const rule = readAudit(spec)?.rules.find(({ name }) => name === violation.kind);
  const check = `${violation.reason} ${rule?.query ?? ''}`;
  const cause = await new CauseSearch({ steps, faults, check, runsMax: runsMaxFor(outcome), repeat }).find();
  return { ...outcome, applicationTrace, results: { ...results, ...(cause && { cause }) } };
}
