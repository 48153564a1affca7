/** Connects the experiments that explain a cluster's finding to the simulator. */

import { findCrashWindow } from '../../explore/causes/crash-window-search.ts';
import type { Repeat, RepeatedRun, SteppedRun } from '../../explore/causes/experiments.ts';
import { compareLogs } from '../../explore/causes/passing-neighbours.ts';
import { recentWorkOf } from '../../explore/causes/recent-work.ts';
import { type AcknowledgedOp, findUnsyncedWrites } from '../../explore/causes/unsynced-writes-search.ts';
import { logEventOf } from '../../explore/causes/unusual-logs.ts';
import { entriesOf } from '../../explore/search/site-schedules.ts';
import { isSameViolation, type Violation, violationOf } from '../../explore/search/violation.ts';
import { isConfirmed } from '../../harness/causes/crash-window.ts';
import type { NodeEvent } from '../../harness/causes/node-event.ts';
import { type ProgramStep, shortened } from '../../harness/recording/program-steps.ts';
import type { Results } from '../../harness/results/results.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { faultOpsOf } from '../../harness/spec/fault.ts';
import type { Registry } from '../../harness/spec/resolved-test.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { hasOnlyNativeNodes } from '../../reports/explain/cluster-cause-text.ts';
import { describeSpan, spansOf } from '../../reports/explain/spans.ts';
import { performUnwatched, type TestedRun } from '../runs/perform.ts';
import { ExperimentProgress } from './experiment-progress.ts';

const lastLogsMax = 10;
const opLengthMax = 60;

const steppedRunOf = ({ history }: TestedRun, steps: readonly ProgramStep[]): SteppedRun => ({
  steps,
  faults: faultOpsOf(history).map(({ time, value }) => ({ at: time, fault: value })),
});

/**
 * A shrunk run is often too short for some of its checks, which makes its neighbours unknown. They pass if nothing is violated, and
 * the check that the original has failed was made in full.
 */
function passes({ valid, checkers, skippedChecks = [] }: Results, { checker }: Violation, original: Results): boolean {
  const skipsMore = skippedChecks.length > (original.skippedChecks?.length ?? 0);
  return valid !== false && checkers[checker]?.valid === true && checkers.run === undefined && !skipsMore;
}

const crashesIn = ({ faults }: SteppedRun): number =>
  faults.filter(({ fault: { f } }) => f === 'kill' || f === 'lose-unfsynced').length;

const acknowledgedOpsOf = ({ results, history }: TestedRun): readonly AcknowledgedOp[] =>
  spansOf(history, results.headline?.ops ?? []).flatMap((span) => {
    const { f, type, node, startNs, endNs } = span;
    if (f === 'read' || type !== 'ok' || node === undefined || endNs === undefined) return [];
    return { node, invokedNs: startNs, atNs: endNs, text: shortened(describeSpan(span), opLengthMax) };
  });

/** Returns the lines that show the work of the violation's node since the first fault. */
function logsBefore(
  { results: { headline }, history }: TestedRun,
  { steps, faults: [firstFault] }: SteppedRun,
): readonly NodeEvent[] {
  const lastOp = spansOf(history, headline?.ops ?? []).at(-1);
  const [node = lastOp?.node, ...others] = headline?.nodes ?? [];
  const toNs = headline?.window?.toNs;
  if (node === undefined || others.length > 0 || toNs === undefined || firstFault === undefined) return [];
  return recentWorkOf(steps, { node, fromNs: firstFault.at, toNs }, lastLogsMax).map(logEventOf);
}

/** Adds the results of experiments, and the log lines that matter, to a failed run. Aborting ends the experiments. */
export async function withClusterCause(
  outcome: TestedRun,
  recorded: readonly ProgramStep[],
  registry: Registry,
  signal: AbortSignal | undefined,
  notify: (message: string) => void = () => {},
): Promise<TestedRun> {
  const { spec, results } = outcome;
  const violation = violationOf(results);
  if (violation === undefined || results.checkers.determinism !== undefined) return outcome;
  const hasTriggeredFault = entriesOf(spec).some(({ trigger }) => trigger?.startsWith('io:'));
  if (!hasTriggeredFault && !hasOnlyNativeNodes(results)) return outcome;
  const passing: SteppedRun[] = [];
  const progress = new ExperimentProgress(notify);
  const repeat = async (changed: TestSpec, activity: string): Promise<RepeatedRun | undefined> => {
    if (signal?.aborted) return undefined;
    progress.beginRun(activity);
    let steps: readonly ProgramStep[] = [];
    const programSteps = (all: readonly ProgramStep[]): void => {
      steps = all;
    };
    const journal = { ...unrecorded, programSteps, announce() {} };
    // The finding stands even if the system cannot cope with an experiment.
    const run = await performUnwatched(changed, registry, journal, signal).catch(() => undefined);
    if (run === undefined || signal?.aborted) return undefined;
    const stepped = steppedRunOf(run, steps);
    const hasPassed = passes(run.results, violation, results);
    if (hasPassed) passing.push(stepped);
    return { ...stepped, hasPassed, hasFailed: isSameViolation(violation, violationOf(run.results)) };
  };
  const failing = steppedRunOf(outcome, recorded);
  const isNative = hasOnlyNativeNodes(results);
  const window = await findCrashWindow(spec, failing, (changed) => repeat(changed, 'moving the crash'));
  // A run whose moved crash has not fired lacks all the lines of a restart.
  const withMovedCrash = passing.filter((run) => crashesIn(run) === crashesIn(failing));
  const repeatWithKills: Repeat = (changed) => repeat(changed, 'replacing power failures with kills');
  const unsyncedWrites =
    isNative && (await findUnsyncedWrites(spec, failing, acknowledgedOpsOf(outcome), repeatWithKills));
  const crashWindow = window && unsyncedWrites && !isConfirmed(window) ? undefined : window;
  const repeatSimilar: Repeat = (changed) => repeat(changed, 'comparing the logs of similar runs');
  const logComparison =
    (crashWindow || (isNative && !unsyncedWrites)) && (await compareLogs(spec, failing, withMovedCrash, repeatSimilar));
  if (signal?.aborted) notify('the experiments were interrupted, so the explanation may be incomplete');
  const logsBeforeViolation = isNative && !crashWindow && !unsyncedWrites ? logsBefore(outcome, failing) : [];
  const explanation = {
    ...(crashWindow && { crashWindow }),
    ...(unsyncedWrites && { unsyncedWrites }),
    ...(logComparison && { logComparison }),
    ...(logsBeforeViolation.length > 0 && { logsBeforeViolation }),
  };
  return { ...outcome, results: { ...results, ...explanation } };
}
