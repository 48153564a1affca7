/** `explore --suite`: runs each of a project's own tests with many orders of its threads, and explains those that are flaky. */
import { randomInt } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { readOptions } from '../../engine/options/read-options.ts';
import { type LibraryOptions, type Options, optionsOf, withDefaults } from '../../engine/options/table.ts';
import { type Controls, type Session, splitControls } from '../../engine/progress.ts';
import { checkStore, checkWritable } from '../../engine/runs/writable.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { withDeadline } from '../../harness/support/deadline.ts';
import { plural } from '../../history/display.ts';
import type { SuiteFinding, SuiteProgress, SuiteResults, TestResult } from '../model/results.ts';
import { shrinkFailure } from '../search/shrink-failure.ts';
import { type PerformTest, type SearchSettings, TestSearch } from '../search/test-search.ts';
import { type Examiner, resultOf } from '../search/test-status.ts';
import { type BuiltSuite, type TestRunner, withBuiltSuite } from './built-suite.ts';
import { concludeSuite } from './conclude-suite.ts';
import { FairTurns } from './fair-turns.ts';
import { withQueuedTests } from './queued-tests.ts';

const suiteFields = [
  'suite',
  'maxDelayMs',
  'seed',
  'forMs',
  'rounds',
  'shrinkForMs',
  'workers',
  'queue',
  'store',
  'report',
  'junit',
  'quiet',
] as const;

/** The options of `ftest explore --suite`. */
export interface SuiteOptions extends Pick<LibraryOptions<'explore'>, (typeof suiteFields)[number]>, Controls {
  /** The command that runs the project's tests, such as `go test ./...`. */
  readonly suite: string;
}

export const defaultDelayMsMax = 32;

const shrinkMs = 30_000;
const progressEveryMs = 250;
const dayMs = 86_400_000;

/** The runs that are in flight at the end of the search get this much longer, or half of its duration if that is more. */
const graceMsMin = 30_000;

/** The number of a test's runs that can be in flight together. It affects which runs are made, so it is fixed. */
export const batchMax = 32;

export const startOfToday = (): number => Math.floor(Date.now() / dayMs) * dayMs;

/**
 * Explores the order of threads in each test of a suite. Resolves with the output of `ftest explore --suite --json`. Throws a
 * SpecError for an invalid option, or if the suite cannot be built.
 */
export async function exploreSuite(input: SuiteOptions): Promise<SuiteResults> {
  const [session, fields] = splitControls(input);
  const given = readOptions('explore', fields);
  const other = optionsOf('explore').find(({ field }) => field in given && !suiteFields.some((each) => each === field));
  if (other !== undefined) throw SpecError.conflict(`--${other.name} does not apply to --suite: remove it`);
  if (given.rounds !== undefined && given.forMs !== undefined)
    throw SpecError.conflict('--rounds and --for both limit the search: remove one');
  const options = withDefaults('explore', given);
  const { suite: command = '', workers, quiet, seed = randomInt(2 ** 31) } = options;
  checkStore(options.store);
  if (options.junit !== undefined) checkWritable('--junit', options.junit);
  const startedAt = new Date().toISOString();
  const announce = (message: string): void => void (quiet || session.emit({ type: 'notice', message }));
  return withBuiltSuite({ command, workers, signal: session.signal, announce }, async (suite) => {
    const { tests, programs } = suite.native;
    announce(`exploring ${plural(tests.length, 'test')} of ${plural(programs.size, 'program')}, seed ${seed}`);
    const search = (runner: TestRunner) => searchTests(suite, runner, { ...options, seed }, session);
    const searches = await (options.queue ? withQueuedTests(options.queue, suite, session, search) : search(suite));
    const failed = searches.filter(({ all }) => all.failures > 0).length;
    if (failed > 0 && !session.signal.aborted)
      announce(`examining ${plural(failed, 'test')} that failed; Ctrl-C stops this and reports the results so far`);
    const results = await examineTests(searches, suite, options, session.signal);
    return concludeSuite({ suite: suite.native, command, searches, results, seed, startedAt, options, session });
  });
}

async function searchTests(
  { native }: BuiltSuite,
  runner: TestRunner,
  { seed, rounds, forMs, maxDelayMs = defaultDelayMsMax }: Options<'explore'> & { readonly seed: number },
  session: Session,
): Promise<readonly TestSearch[]> {
  const unlimited = Number.POSITIVE_INFINITY;
  const limitMs = rounds === undefined ? forMs : unlimited;
  const cancelled = withDeadline(session.signal, limitMs + Math.max(graceMsMin, limitMs / 2));
  setMaxListeners(0, cancelled);
  const turns = new FairTurns(runner, withDeadline(session.signal, limitMs), cancelled);
  const settings: SearchSettings = {
    seed,
    dayMs: startOfToday(),
    delayMsMax: maxDelayMs,
    runsMax: rounds ?? unlimited,
    batchMax,
  };
  const searches = native.tests.map((test) => new TestSearch(test, settings, turns.open()));
  const timer = setInterval(() => session.emit({ type: 'suite', progress: progressOf(searches) }), progressEveryMs);
  await Promise.all(searches.map((search) => search.search())).finally(() => clearInterval(timer));
  return searches;
}

const progressOf = (searches: readonly TestSearch[]): SuiteProgress => ({
  tests: searches.length,
  testsReached: searches.filter(({ all, skip, abortedRuns }) => skip !== undefined || all.runs + abortedRuns > 0)
    .length,
  testsFailed: searches.filter(({ all }) => all.failures > 0).length,
  runs: searches.reduce((sum, { all }) => sum + all.runs, 0),
});

/** Examines as many tests at a time as there are workers, so that each finding gets about one worker for its time. */
async function examineTests(
  searches: readonly TestSearch[],
  suite: BuiltSuite,
  { shrinkForMs, rounds }: Options<'explore'>,
  signal: AbortSignal,
): Promise<readonly TestResult<SuiteFinding>[]> {
  const interrupted = AbortSignal.any([signal]);
  setMaxListeners(0, interrupted);
  const perform = new FairTurns(suite, interrupted, interrupted).open();
  const limitMs = shrinkForMs ?? (rounds === undefined ? shrinkMs : Number.POSITIVE_INFINITY);
  const performFor = (ms: number): PerformTest => new FairTurns(suite, withDeadline(signal, ms), interrupted).open();
  const examinerOf = ({ test }: TestSearch): Examiner => ({
    doubt: suite.native.lostFiles,
    shrink: (failure) => shrinkFailure(failure, performFor(limitMs), perform),
    withThreads: ({ run }) => perform({ ...run, listsThreads: true }),
    runNatively: (nativeLimitMs) =>
      suite.native.runTest(test, nativeLimitMs).then(
        ({ exitCode }) => exitCode,
        (error) => (signal.aborted ? undefined : Promise.reject(error)),
      ),
  });
  const results: TestResult<SuiteFinding>[] = [];
  const pending = searches.entries();
  const examine = async (): Promise<void> => {
    for (const [index, search] of pending) results[index] = await resultOf(search, examinerOf(search));
  };
  await Promise.all(Array.from({ length: suite.width }, examine));
  return results;
}
