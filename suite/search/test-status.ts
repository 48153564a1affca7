/** Decides what the runs of a test show. A test is flaky only if it has both passed and failed, and passed only if it never failed. */
import { describeUse } from '../../harness/results/unmodelled.ts';
import { displayMs, plural } from '../../history/display.ts';
import { effectOf, isConfirmed, type SuiteFinding, type TestResult } from '../model/results.ts';
import type { TestOutcome } from '../model/test-run.ts';
import type { FinishedRun } from './finished-run.ts';
import { failureKeyOf, type TestSearch } from './test-search.ts';

/** The steps that take real time. Each resolves with undefined after an interrupt. */
export interface Examiner {
  /** Present if a failure on Linux may be ftest's fault, as a clause. */
  readonly doubt?: string | undefined;
  shrink(failure: FinishedRun): Promise<SuiteFinding>;
  /** Repeats a run in order to read the stacks of its threads. */
  withThreads(failure: FinishedRun): Promise<TestOutcome | undefined>;
  /** Runs the test on Linux, and returns its exit code, or null if it has not ended in time. */
  runNatively(limitMs: number): Promise<number | null | undefined>;
}

type Status = Pick<TestResult<SuiteFinding>, 'status' | 'reason' | 'example'> & { findings?: readonly SuiteFinding[] };

const nativeRunsMax = 3;

/** A run on Linux gets this margin beyond twice the simulated time. If the test hangs in the simulator, it gets only the margin. */
const nativeMarginMs = 30_000;

const exampleOf = ({ output, threads }: TestOutcome): Pick<Status, 'example'> => ({ example: { output, threads } });

/** Returns the features of a failed run that no passing run has used. The simulator may then have caused the failure. */
function suspectFeaturesOf({ outcome }: FinishedRun, { harmlessFeatures }: TestSearch): readonly string[] {
  const harmless = new Set(harmlessFeatures.all.map(({ feature }) => feature));
  const suspects = outcome.unmodelled.filter(({ feature }) => !harmless.has(feature));
  return [...new Set(suspects.map((use) => `it ${describeUse(use)}`))];
}

/** Long stalls may only have shifted the timing. If other seeds do not confirm them, this also shrinks the failure's other examples. */
async function findingOf(failure: FinishedRun, search: TestSearch, examiner: Examiner): Promise<SuiteFinding> {
  let best = await examiner.shrink(failure);
  for (const other of search.examplesOf(failureKeyOf(failure.outcome))) {
    if (best.needs !== 'delay' || best.evidence === undefined || isConfirmed(best)) break;
    if (other === failure || suspectFeaturesOf(other, search).length > 0) continue;
    const finding = await examiner.shrink(other);
    if (effectOf(finding) > effectOf(best)) best = finding;
  }
  return best;
}

async function statusOfMixedRuns(search: TestSearch, examiner: Examiner): Promise<Status> {
  const genuine = search.failures.filter((failure) => suspectFeaturesOf(failure, search).length === 0);
  if (genuine.length === 0) {
    const [failure] = search.failures;
    const reason = `it failed only in runs that the simulator may have disturbed: ${suspectFeaturesOf(failure!, search).join('; ')}`;
    return { status: 'fails-only-in-simulator', reason, ...exampleOf(failure!.outcome) };
  }
  const findings: SuiteFinding[] = [];
  for (const failure of genuine) findings.push(await findingOf(failure, search, examiner));
  return { status: 'flaky', findings };
}

/** Returns the exit codes of runs on Linux, up to the first that passes or does not end. */
async function nativeCodesOf(examiner: Examiner, limitMs: number): Promise<readonly (number | null | undefined)[]> {
  const codes: (number | null | undefined)[] = [];
  do codes.push(await examiner.runNatively(limitMs));
  while (codes.length < nativeRunsMax && codes.at(-1));
  return codes;
}

async function statusWithoutPass(search: TestSearch, examiner: Examiner): Promise<Status> {
  const failure = search.failures[0]!;
  const { ending, reason, simulatedMs } = failure.outcome;
  const example = exampleOf((ending !== 'failed' && (await examiner.withThreads(failure))) || failure.outcome);
  const simulated = `it ${reason} in the simulator, where none of ${plural(search.all.runs, 'run')} passed`;
  const withStatus = (status: Status['status'], ...clauses: readonly string[]): Status => ({
    status,
    reason: [simulated, ...clauses].join('; '),
    ...example,
  });
  if (!search.isSufficient) return withStatus('not-reached', 'the search ended before it had enough runs');

  const limitMs = nativeMarginMs + (ending === 'hang' ? 0 : 2 * simulatedMs);
  const codes = await nativeCodesOf(examiner, limitMs);
  const last = codes.at(-1);
  if (last === undefined) return withStatus('not-reached', 'it was not run on Linux');
  if (last === 0 && codes.length > 1) return { status: 'flaky', findings: [await examiner.shrink(failure)] };
  if (last === 0)
    return withStatus('fails-only-in-simulator', 'it passed on Linux', ...suspectFeaturesOf(failure, search));
  const native = last === null ? `did not end within ${displayMs(limitMs)}` : `failed ${plural(codes.length, 'time')}`;
  const onLinux = `on Linux, without a network, it ${native}`;
  if (examiner.doubt !== undefined) return withStatus('not-reached', onLinux, examiner.doubt);
  // A test that is only slow does not end within that time either.
  return withStatus(last === null && ending !== 'deadlock' ? 'not-reached' : 'always-fails', onLinux);
}

async function statusOf(search: TestSearch, examiner: Examiner): Promise<Status> {
  const { all, hasPassed, skip, firstAbort, abortedRuns } = search;
  if (all.failures > 0) return hasPassed ? statusOfMixedRuns(search, examiner) : statusWithoutPass(search, examiner);
  if (firstAbort !== undefined) {
    const reason = hasPassed ? `in ${plural(abortedRuns, 'run')}, ${firstAbort.reason}` : firstAbort.reason;
    return { status: 'unsupported', reason, ...exampleOf(firstAbort) };
  }
  if (hasPassed && search.isSufficient) return { status: 'passed' };
  if (!hasPassed && skip !== undefined) return { status: 'skipped', reason: 'it skipped itself' };
  const reason = hasPassed ? `after ${plural(all.runs, 'run')}` : 'before its first run did';
  return { status: 'not-reached', reason: `the search ended ${reason}` };
}

export async function resultOf(search: TestSearch, examiner: Examiner): Promise<TestResult<SuiteFinding>> {
  const { test, all, plain, abortedRuns, planner } = search;
  const { findings = [], ...status } = await statusOf(search, examiner);
  return { test, ...status, ...all, plain, abortedRuns, places: planner.places.length, findings };
}
