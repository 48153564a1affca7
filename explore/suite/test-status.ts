/** Decides what the runs of a test show. A test is flaky only if it has both passed and failed, and passed only if it never failed. */
import { describeUnmodelled } from '../../harness/results/unmodelled.ts';
import type { SuiteFinding, TestResult } from '../../harness/suite/results.ts';
import type { TestOutcome } from '../../harness/suite/test-run.ts';
import { displayMs, plural } from '../../history/display.ts';
import type { FinishedRun, TestSearch } from './test-search.ts';

/** The steps that take real time. Each resolves with undefined after an interrupt. */
export interface Examiner {
  shrink(failure: FinishedRun): Promise<SuiteFinding>;
  /** Repeats a run in order to read the stacks of its threads. */
  withThreads(failure: FinishedRun): Promise<TestOutcome | undefined>;
  /** Runs the test on Linux, and returns its exit code, or null if it has not ended in time. */
  runNatively(limitMs: number): Promise<number | null | undefined>;
}

type Status = Pick<TestResult<SuiteFinding>, 'status' | 'reason' | 'example'> & { findings?: readonly SuiteFinding[] };

const nativeRunsMax = 3;

/** A run on Linux gets this margin beyond twice the simulated time. A test that never ends gets only the margin. */
const nativeMarginMs = 30_000;

/** Fewer failures do not show that a test never passes in the simulator. */
const simulatedFailuresMin = 4;

const exampleOf = ({ output, threads }: TestOutcome): Pick<Status, 'example'> => ({ example: { output, threads } });

/** Returns the features of a failed run that no passing run has used. The simulator may then have caused the failure. */
function suspectFeaturesOf({ outcome }: FinishedRun, { harmlessFeatures }: TestSearch): readonly string[] {
  const harmless = new Set(harmlessFeatures.all.map(({ feature }) => feature));
  const suspects = outcome.unmodelled.filter(({ feature }) => !harmless.has(feature));
  return describeUnmodelled(suspects).map((text) => text.replace(/ on test| Use a real runtime.*/g, ''));
}

async function statusOfMixedRuns(search: TestSearch, examiner: Examiner): Promise<Status> {
  const genuine = search.failures.filter((failure) => suspectFeaturesOf(failure, search).length === 0);
  if (genuine.length === 0) {
    const [failure] = search.failures;
    const reason = `it failed only in runs that the simulator may have disturbed: ${suspectFeaturesOf(failure!, search).join(' ')}`;
    return { status: 'fails-only-in-simulator', reason, ...exampleOf(failure!.outcome) };
  }
  const findings: SuiteFinding[] = [];
  for (const failure of genuine) findings.push(await examiner.shrink(failure));
  return { status: 'flaky', findings };
}

async function statusWithoutPass(search: TestSearch, examiner: Examiner): Promise<Status> {
  const failure = search.failures[0]!;
  const { ending, reason, simulatedMs } = failure.outcome;
  const hasEnded = ending === 'failed';
  const limitMs = nativeMarginMs + (hasEnded ? 2 * simulatedMs : 0);
  const example = exampleOf((!hasEnded && (await examiner.withThreads(failure))) || failure.outcome);
  const simulated = `it ${reason} in the simulator, where none of ${plural(search.all.runs, 'run')} passed`;
  const codes: (number | null | undefined)[] = [];
  do codes.push(await examiner.runNatively(limitMs));
  while (codes.length < nativeRunsMax && codes.at(-1));
  if (codes.includes(undefined))
    return { status: 'not-reached', reason: `${simulated}; it was not run on Linux`, ...example };
  if (!codes.includes(0)) {
    const native = codes.includes(null)
      ? `did not end within ${displayMs(limitMs)}`
      : `failed ${plural(codes.length, 'time')} in a row`;
    return { status: 'always-fails', reason: `${simulated}; on Linux, without a network, it ${native}`, ...example };
  }
  const hints = suspectFeaturesOf(failure, search).map((text) => `. ${text}`);
  const status = search.all.failures < simulatedFailuresMin ? 'not-reached' : 'fails-only-in-simulator';
  return { status, reason: `${simulated}; on Linux it passed in run ${codes.length}${hints.join('')}`, ...example };
}

async function statusOf(search: TestSearch, examiner: Examiner): Promise<Status> {
  const { all, hasPassed, skip, firstAbort, abortedRuns } = search;
  if (all.failures > 0) return hasPassed ? statusOfMixedRuns(search, examiner) : statusWithoutPass(search, examiner);
  if (firstAbort !== undefined) {
    const reason = hasPassed ? `in ${plural(abortedRuns, 'run')}, it ${firstAbort.reason}` : `it ${firstAbort.reason}`;
    return { status: 'unsupported', reason, ...exampleOf(firstAbort) };
  }
  if (hasPassed) return { status: 'passed' };
  if (skip !== undefined) return { status: 'skipped', reason: 'it skipped itself' };
  return { status: 'not-reached', reason: 'the search ended before its first run did' };
}

export async function resultOf(search: TestSearch, examiner: Examiner): Promise<TestResult<SuiteFinding>> {
  const { test, all, plain, abortedRuns, planner } = search;
  const { findings = [], ...status } = await statusOf(search, examiner);
  return { test, ...status, ...all, plain, abortedRuns, places: planner.places.length, findings };
}
