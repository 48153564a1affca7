/**
 * Gives the searches in a file `*.recorded.test.ts` the trials of an earlier, real search, so that its tests check the search's
 * decisions without a simulator or a database. `npm run record-trials` records them again.
 *
 * The Vitest project `live-searches` runs some tests of the same files with real trials.
 */
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { beforeEach, type RunnerTask, type RunnerTestCase, type TestContext, vi } from 'vitest';
import { isThorough } from '../../../dev/testing/cases.ts';
import { currentSample } from '../../../dev/testing/samples.js';
import type { Results } from '../../../harness/results/results.ts';
import { replyFor, startLocalPool, unpackError, type WorkerReply } from '../../../harness/run/worker-pool.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import { canSimulate } from '../../../targets/real/databases/testing/target.ts';
import type { PreparedRaces } from '../raced-tests.ts';
import { SearchPool } from '../search-pool.ts';
import { currentRuntimeHash, warnIfStale } from './stale-trials.ts';
import { asRecorded, digestOf, keyOf, type RecordedTrials, readRecording, writeRecording } from './trial-file.ts';

declare module 'vitest' {
  interface TaskMeta {
    ranInOtherProject?: boolean;
  }
}

interface Settings {
  /** The files and folders of the application. A change in them makes the trials stale. */
  readonly fixtures: readonly string[];
  /** The titles of the tests that always have real trials in `live-searches`, because no other test covers that part of the runtime. */
  readonly alwaysLive?: readonly string[];
}

/** At each commit, one in this many of the other tests has real trials, which shows whether the recordings still hold. */
const liveOneIn = 32;

type Mode = 'replay' | 'record' | 'live';

interface CurrentTest {
  readonly context: TestContext;
  readonly mode: Mode;
  /** The inputs of its trials that their specs do not contain. */
  readonly inputs: unknown[];
  searches: number;
}

let current: CurrentTest;

/** Makes the trials of the current test's next searches stale if one of these values or functions changes. */
export function dependOn(...values: readonly unknown[]): void {
  current.inputs.push(...values);
}

/** Skips the current test if it is to have real trials, but a program is missing. */
export function needForRealTrials(isInstalled: unknown, program: string): void {
  current.context.skip(current.mode !== 'replay' && !isInstalled, `real trials need ${program}`);
}

/** Call this once, at the top level of the test file. */
export function useRecordedTrials({ fixtures, alwaysLive = [] }: Settings): void {
  const application = digestOf(fixtures.map(contentsOf));
  beforeEach((context) => {
    const { task, skip } = context;
    const unknownTitle = alwaysLive.find((title) => !testsIn(task.file).some(({ name }) => name === title));
    if (unknownTitle !== undefined) throw new Error(`alwaysLive names a test that does not exist: ${unknownTitle}`);
    const mode = chooseMode(task, alwaysLive);
    current = { context, mode, inputs: [application], searches: 0 };
    // CI's summary counts such a test only once.
    task.meta.ranInOtherProject = mode === 'replay' && task.file.projectName === 'live-searches';
    skip(task.meta.ranInOtherProject, 'npm test runs it with recorded trials');
    skip(mode === 'replay' && isThorough, 'the larger searches of FTEST_NUM_RUNS run in the project live-searches');
    needForRealTrials(canSimulate, 'the supervisor, PostgreSQL, and Redis');
    if (mode === 'replay') replayTrials(context);
    if (mode === 'record') recordTrials(context);
  });
}

function chooseMode(test: RunnerTestCase, alwaysLive: readonly string[]): Mode {
  if (test.file.projectName !== 'live-searches') return 'replay';
  if (isThorough) return 'live';
  if (process.env.FTEST_REWRITE === '1') return 'record';
  if (alwaysLive.includes(test.name)) return 'live';
  if (!isSampled(test)) return 'replay';
  console.log(`FTEST_SAMPLE=${currentSample()} selects real trials for: ${test.name}`);
  return 'live';
}

function contentsOf(path: string): unknown {
  if (!statSync(path).isDirectory()) return readFileSync(path, 'utf8').replaceAll('\r\n', '\n');
  const names = readdirSync(path).filter((name) => !/^(?:\.|__pycache__$)/.test(name));
  return names.sort().map((name) => contentsOf(join(path, name)));
}

const testsIn = (task: RunnerTask): readonly RunnerTestCase[] =>
  'tasks' in task ? task.tasks.flatMap(testsIn) : [task];

function isSampled(test: RunnerTestCase): boolean {
  const sample = currentSample();
  const position = crc32(test.file.name) + testsIn(test.file).indexOf(test);
  return sample === 'all' || (position + sample) % liveOneIn === 0;
}

function trialFileOf({ name, file }: RunnerTestCase): string {
  const folder = join(dirname(file.filepath), 'testdata', basename(file.filepath, '.recorded.test.ts'));
  const words = name.toLowerCase().match(/[a-z\d]+/g) ?? [];
  return join(folder, `${words.slice(0, 8).join('-')}-${crc32(name).toString(16)}.json.br`);
}

/** Has one worker, so that a search asks for the same trials each time. */
function poolOf(
  { test, isLocal }: PreparedRaces,
  outcomeOf: (key: string, spec: TestSpec) => Promise<WorkerReply<Results>>,
  close: () => Promise<void>,
): SearchPool {
  const scenario = isLocal && test.spec.trial?.source.kind === 'scenario' && test.scenario;
  const digest = digestOf([current.inputs, current.searches++, scenario]);
  const { run } = startLocalPool(async (spec: TestSpec) => {
    const reply = await outcomeOf(keyOf(spec, digest), spec);
    if ('error' in reply) throw unpackError(reply.error);
    return structuredClone(reply.answer);
  });
  return new SearchPool({ run, close }, 1);
}

function replayTrials({ task, onTestFinished }: TestContext): void {
  const recording = readRecording(trialFileOf(task));
  if (recording !== undefined) warnIfStale(recording, task);
  const trials = recording?.trials ?? {};
  let missing: Error | undefined;
  const outcomeOf = async (key: string, { trial }: TestSpec): Promise<WorkerReply<Results>> => {
    if (trials[key] !== undefined) return trials[key];
    const { name, script } = trial?.experiment ?? {};
    const subject = name === undefined ? 'a run of the whole test' : `${name} with ${JSON.stringify(script)}`;
    missing ??= new Error(
      `the search needs a trial that is not recorded: ${subject}. If you meant to change the search, the test, or its application, run npm run record-trials -- ${task.file.name}`,
    );
    throw missing;
  };
  const start = vi
    .spyOn(SearchPool, 'start')
    .mockImplementation(async (prepared) => poolOf(prepared, outcomeOf, async () => {}));
  onTestFinished(() => {
    start.mockRestore();
    // A search tolerates the failure of some trials.
    if (missing !== undefined) throw missing;
  });
}

function recordTrials({ task, onTestFinished }: TestContext): void {
  const trials: RecordedTrials = {};
  const startLive = SearchPool.start;
  const start = vi.spyOn(SearchPool, 'start').mockImplementation(async (prepared, session) => {
    const { runs } = await startLive(prepared, session);
    return poolOf(
      prepared,
      async (key, spec) => {
        trials[key] ??= asRecorded(await replyFor(runs.run(spec)));
        return trials[key];
      },
      runs.close,
    );
  });
  onTestFinished(() => {
    start.mockRestore();
    if (current.searches === 0) return;
    writeRecording(trialFileOf(task), { trials, runtimeHash: currentRuntimeHash() });
    removeUnusedFiles(task);
  });
}

/** Removes the trials of renamed and deleted tests. */
function removeUnusedFiles(test: RunnerTestCase): void {
  const used = new Set(testsIn(test.file).map(trialFileOf));
  const folder = dirname(trialFileOf(test));
  for (const name of readdirSync(folder)) {
    if (!used.has(join(folder, name))) rmSync(join(folder, name));
  }
}
