/** Connects the search for the window of a cluster's crash to the simulator. */

import { findCrashWindow, type Repeat, type SteppedRun } from '../../explore/causes/crash-window-search.ts';
import { isSameViolation, violationOf } from '../../explore/search/violation.ts';
import type { ProgramStep } from '../../harness/recording/program-steps.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { faultOpsOf } from '../../harness/spec/fault.ts';
import type { Registry } from '../../harness/spec/resolved-test.ts';
import { performUnwatched, type TestedRun } from '../runs/perform.ts';

const steppedRunOf = ({ history }: TestedRun, steps: readonly ProgramStep[]): SteppedRun => ({
  steps,
  faults: faultOpsOf(history).map(({ time, value }) => ({ at: time, fault: value })),
});

/** Adds the window to a failed run in which a file operation has triggered a crash. Aborting ends the experiments. */
export async function withCrashWindow(
  outcome: TestedRun,
  recorded: readonly ProgramStep[],
  registry: Registry,
  signal: AbortSignal | undefined,
): Promise<TestedRun> {
  const { spec, results } = outcome;
  const violation = violationOf(results);
  if (violation === undefined || results.checkers.determinism !== undefined) return outcome;
  const repeat: Repeat = async (changed) => {
    if (signal?.aborted) return undefined;
    let steps: readonly ProgramStep[] = [];
    const programSteps = (all: readonly ProgramStep[]): void => {
      steps = all;
    };
    const journal = { ...unrecorded, programSteps, announce() {} };
    // The finding stands even if the system cannot cope with an experiment.
    const run = await performUnwatched(changed, registry, journal, signal).catch(() => undefined);
    if (run === undefined || signal?.aborted) return undefined;
    return {
      ...steppedRunOf(run, steps),
      hasPassed: run.results.valid === true,
      hasFailed: isSameViolation(violation, violationOf(run.results)),
    };
  };
  const crashWindow = await findCrashWindow(spec, steppedRunOf(outcome, recorded), repeat);
  return crashWindow === undefined ? outcome : { ...outcome, results: { ...results, crashWindow } };
}
