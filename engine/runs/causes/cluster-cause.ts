/** Connects the experiments that explain a cluster's finding to the simulator. */

import { compareLogs } from '../../../explore/causes/compare-logs.ts';
import { findCrashWindow } from '../../../explore/causes/crash-window-search.ts';
import { hasSameCrashes, type Repeat, type RepeatedRun, type SteppedRun } from '../../../explore/causes/experiments.ts';
import { findNeighbours, type Neighbours } from '../../../explore/causes/neighbours.ts';
import { type AcknowledgedOp, findUnsyncedWrites } from '../../../explore/causes/unsynced-writes-search.ts';
import { isSameViolation, type Violation, violationOf } from '../../../explore/runs/violation.ts';
import { allEntriesOf } from '../../../explore/space/site-schedules.ts';
import { isConfirmed } from '../../../harness/explanations/crash-window.ts';
import { type ProgramStep, shortened } from '../../../harness/recording/program-steps.ts';
import { isFlood } from '../../../harness/results/flood.ts';
import type { Results } from '../../../harness/results/results.ts';
import { skipsMore } from '../../../harness/results/skipped-checks.ts';
import { unrecorded } from '../../../harness/run/memory-journal.ts';
import type { Registry } from '../../../harness/run/resolved-test.ts';
import { faultOpsOf } from '../../../harness/spec/fault.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import { type TuningParameter, tuningParametersOf } from '../../../node-contract/system.ts';
import { hasOnlyNativeNodes } from '../../../reports/explain/cluster-cause-text.ts';
import { describeSpan, spansOf } from '../../../reports/explain/spans.ts';
import { performUnwatched, type TestedRun } from '../perform.ts';
import type { ExperimentControls } from './experiment-controls.ts';
import { ExperimentProgress } from './experiment-progress.ts';

const opLengthMax = 60;

const steppedRunOf = ({ history }: TestedRun, steps: readonly ProgramStep[]): SteppedRun => ({
  steps,
  faults: faultOpsOf(history).map(({ time, value }) => ({ at: time, fault: value })),
  episodeEndsNs: [...history.nemesisLines()].flatMap((line) =>
    history.op(line).f === 'settle' ? history.time(line) : [],
  ),
});

/**
 * A shrunk run is often too short for some of its checks, which makes its neighbours unknown. They pass if nothing is violated, and
 * the check that the original has failed was made in full.
 */
function passes({ valid, checkers, skippedChecks, gaps }: Results, { checker }: Violation, original: Results): boolean {
  if (skipsMore(skippedChecks, original.skippedChecks) || gaps?.some(isFlood)) return false;
  return valid !== false && checkers[checker]?.valid === true && checkers.run === undefined;
}

const acknowledgedOpsOf = ({ results, history }: TestedRun): readonly AcknowledgedOp[] =>
  spansOf(history, results.headline?.ops ?? []).flatMap((span) => {
    const { f, type, node, startNs, endNs } = span;
    if (f === 'read' || type !== 'ok' || node === undefined || endNs === undefined) return [];
    return { node, invokedNs: startNs, atNs: endNs, text: shortened(describeSpan(span), opLengthMax) };
  });

function tuningOf({ target }: TestSpec, { targets }: Registry): readonly TuningParameter[] {
  const system = targets.get(target);
  return system === undefined ? [] : tuningParametersOf(system);
}

/** Adds the results of experiments to a failed run. Aborting ends the experiments. */
export async function withClusterCause(
  outcome: TestedRun,
  recorded: readonly ProgramStep[],
  registry: Registry,
  {
    signal,
    experimentsMs = Number.POSITIVE_INFINITY,
    notify = () => {},
    perform = performUnwatched,
  }: ExperimentControls,
): Promise<TestedRun> {
  const { spec, results } = outcome;
  const violation = violationOf(results);
  if (violation === undefined || results.checkers.determinism !== undefined) return outcome;
  const hasTriggeredFault = allEntriesOf(spec).some(({ trigger }) => trigger?.startsWith('io:'));
  if (!hasTriggeredFault && !hasOnlyNativeNodes(results)) return outcome;
  if (allEntriesOf(spec).length === 0 && spec.nemesis.length > 0) {
    notify('no experiments were made, because shrinking did not turn the random faults into a schedule');
    return outcome;
  }
  const passing: SteppedRun[] = [];
  const progress = new ExperimentProgress(notify);
  const endMs = performance.now() + experimentsMs;
  let hasTimedOut = false;
  const repeat = async (changed: TestSpec, activity: string): Promise<RepeatedRun | undefined> => {
    hasTimedOut = performance.now() >= endMs;
    if (signal?.aborted || hasTimedOut) return undefined;
    progress.beginRun(activity);
    let steps: readonly ProgramStep[] = [];
    const programSteps = (all: readonly ProgramStep[]): void => {
      steps = all;
    };
    const journal = { ...unrecorded, programSteps, announce() {} };
    // The finding stands even if the system cannot cope with an experiment.
    const run = await perform(changed, registry, journal, signal).catch(() => undefined);
    if (run === undefined || signal?.aborted) return undefined;
    const stepped = steppedRunOf(run, steps);
    const hasPassed = passes(run.results, violation, results);
    if (hasPassed) passing.push(stepped);
    return { ...stepped, hasPassed, hasFailed: isSameViolation(violation, violationOf(run.results)) };
  };
  const failing = steppedRunOf(outcome, recorded);
  const isNative = hasOnlyNativeNodes(results);
  const window = await findCrashWindow(
    spec,
    failing,
    (changed) => repeat(changed, 'moving the crash'),
    results.headline?.window?.toNs,
  );
  const withMovedCrash = passing.filter((run) => hasSameCrashes(run, failing));
  const repeatWithKills: Repeat = (changed) => repeat(changed, 'replacing power failures with kills');
  const unsyncedWrites =
    isNative && (await findUnsyncedWrites(spec, failing, acknowledgedOpsOf(outcome), repeatWithKills));
  const crashWindow = window && unsyncedWrites && !isConfirmed(window) ? undefined : window;
  const repeatSimilar: Repeat = (changed) => repeat(changed, 'comparing the logs of similar runs');
  const comparesLogs = crashWindow !== undefined || (isNative && !unsyncedWrites);
  // The runs with a moved crash are closer than any other.
  const neighbours: Neighbours =
    comparesLogs && withMovedCrash.length === 0 && failing.faults.length > 0
      ? await findNeighbours(spec, failing, tuningOf(spec, registry), repeatSimilar)
      : { passing: withMovedCrash, failing: [] };
  const { variations } = neighbours;
  const logComparison = comparesLogs ? compareLogs(failing, neighbours) : undefined;
  if (signal?.aborted) notify('the experiments were interrupted, so the explanation may be incomplete');
  else if (hasTimedOut) notify('the experiments timed out; the command shrink makes all of them');
  const explanation = {
    ...(crashWindow && { crashWindow }),
    ...(unsyncedWrites && { unsyncedWrites }),
    ...(variations && { variations }),
    ...(logComparison && { logComparison }),
  };
  return { ...outcome, results: { ...results, ...explanation } };
}
