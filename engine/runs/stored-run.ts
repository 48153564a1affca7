/** Stores a run: its history while it runs, and then its results and reports. */

import { readFileSync } from 'node:fs';
import { type Results, reproduceCommand } from '../../harness/results/results.ts';
import { maskedHistory, maskedResults } from '../../harness/results/run-secrets.ts';
import type { Journal } from '../../harness/run/interfaces.ts';
import { MemoryJournal, unrecorded } from '../../harness/run/memory-journal.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import type { Mask } from '../../harness/secrets/encoded-values.ts';
import { maskCredentials, maskOutput, maskSecrets, withOutputMasked } from '../../harness/secrets/secrets.ts';
import { maskedSpec } from '../../harness/secrets/spec-secrets.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { History } from '../../history/history.ts';
import { parseHistory } from '../../history/read.ts';
import { failuresOf } from '../../reports/application/failures.ts';
import { isApplicationRun } from '../../reports/application/run-text.ts';
import { renderJunit } from '../../reports/ci/junit.ts';
import { withHeadline } from '../../reports/explain/headline.ts';
import { locationsIn, readExcerpts } from '../../reports/explain/source-excerpts.ts';
import type { RunOrigin } from '../../reports/store/recorded-run.ts';
import { createRun, StoredRun } from '../../reports/store/store.ts';
import type { StoredSteps } from '../../reports/store/stored-steps.ts';
import type { Session } from '../progress.ts';
import { type StoreObserver, tryWriting, warnOfFailedWrite } from '../searches/store-failures.ts';
import { build, version } from '../version.ts';
import { perform, type TestedRun } from './perform.ts';
import { scheduledTestOf } from './run-schedule.ts';

export interface StoreOptions {
  readonly store: string;
  readonly report: boolean;
  /** Whether to store excerpts of an application's source code. */
  readonly source?: boolean;
}

export type Origin = Pick<Session, 'commandLine' | 'search'> & StoreObserver;

/** Observes a run, and adds what it saw to the outcome before that is stored. */
export interface Explainer {
  watching(journal: Journal): Journal;
  explain(outcome: TestedRun, run: StoredRun, registry: Registry): Promise<TestedRun>;
}

/** Returns undefined unless the run simulates programs. The trace of a state machine is readable only after shrinking. */
export async function explainerOfWholeRun(spec: TestSpec, signal: AbortSignal): Promise<Explainer | undefined> {
  if (spec.simulator === undefined || spec.program !== undefined) return undefined;
  const { FindingExplainer } = await import('./causes/finding-explainer.ts');
  return new FindingExplainer(spec, { signal });
}

/** Repeats a deterministic run in a new folder of the store. */
export async function rerunStored(
  spec: TestSpec,
  registry: Registry,
  options: StoreOptions,
  origin: Origin,
  explainer?: Explainer,
): Promise<TestedRun> {
  const run = createStoredRun(spec, options, origin);
  const performed = await perform(spec, registry, explainer?.watching(run) ?? run).catch((error) => {
    maskAborted(run, spec);
    throw error;
  });
  const outcome = (await explainer?.explain(performed, run, registry)) ?? performed;
  return store(run, await withMessagesNearViolation(outcome, registry, new AbortController().signal), options);
}

/** A real-time run, which is kept in memory until it is known whether it should be stored. */
export interface InMemoryRun {
  readonly results: Results;
  /** The arguments replace the run's own if other runs have changed its verdict. */
  store(spec?: TestSpec, results?: Results): Promise<TestedRun>;
}

export async function performInMemory(
  spec: TestSpec,
  registry: Registry,
  options: StoreOptions,
  session: Session,
): Promise<InMemoryRun> {
  const journal = new MemoryJournal();
  const outcome = await perform(spec, registry, journal, session.signal);
  return {
    results: outcome.results,
    store(storedSpec = spec, results = outcome.results) {
      const run = createStoredRun(storedSpec, options, session);
      journal.copyTo(run);
      const explained = results.headline ? results : withHeadline(results, outcome.history);
      return store(run, { ...outcome, spec: storedSpec, results: explained }, options);
    },
  };
}

/** If the message log filled up before the violation, repeats a simulated run to capture the messages around it. */
export async function withMessagesNearViolation(
  outcome: TestedRun,
  registry: Registry,
  signal: AbortSignal,
): Promise<TestedRun> {
  const { messages, spec, results } = outcome;
  if (messages === undefined || messages.sentUs.length === messages.total) return outcome;
  if (!capabilitiesOf(spec.runtime).deterministic || results.valid !== false || signal.aborted) return outcome;
  const logFullAtMs = (messages.sentUs.at(-1) ?? 0) / 1000;
  const { timeOfInterest } = await import('../../reports/html/html.ts');
  const atMs = timeOfInterest(outcome);
  if (atMs <= logFullAtMs) return outcome;
  const rerun = await perform(spec, registry, { ...unrecorded, messagesFromMs: atMs - logFullAtMs / 10 }, signal);
  return rerun.messages === undefined ? outcome : { ...outcome, messages: rerun.messages };
}

const originOf = (spec: TestSpec, { commandLine, search }: Origin): RunOrigin => ({
  spec: maskedSpec(spec),
  versions: { ftest: version, ...(build && { build }), node: process.versions.node },
  processor: process.arch,
  ...(spec.simulator !== undefined && { workingFolder: process.cwd() }),
  commandLine: maskSecrets(commandLine ?? reproduceCommand(spec)),
  startedAt: new Date().toISOString(),
  ...(search !== undefined && { search }),
});

/** Creates the folder of a run whose verdict is not known yet. Throws StoreNotWritable. */
export function createNewRun(spec: TestSpec, options: StoreOptions, origin: Origin): StoredRun {
  const run = createRun(options.store, originOf(spec, origin));
  if (options.report && !spec.isScenario) run.messagesFromMs = 0;
  return run;
}

/** Creates the folder of a run that has been checked already, so a failed write only causes a warning. */
export function createStoredRun(spec: TestSpec, options: StoreOptions, origin: Origin): StoredRun {
  const run = tryWriting(origin, () => createNewRun(spec, options, origin));
  if (run === undefined) return new StoredRun(options.store, originOf(spec, origin), undefined);
  run.onFailure = (error) => warnOfFailedWrite(error, origin);
  return run;
}

/** A simulated state machine has neither an environment nor traffic. */
const mayLearnSecrets = ({ runtime, simulator }: TestSpec): boolean =>
  !capabilitiesOf(runtime).deterministic || simulator !== undefined;

function maskLogsAndOrigin(run: StoredRun, spec: TestSpec, mask: Mask): void {
  run.editLogs(mask);
  const origin = { ...run.origin, spec: maskedSpec(spec), commandLine: maskSecrets(run.origin.commandLine) };
  run.writeFile('test.json', `${JSON.stringify(origin, null, 2)}\n`);
}

function maskHistoryFile(run: StoredRun, { isScenario }: TestSpec, exact: History): History {
  const history = maskedHistory(exact, isScenario);
  if (history !== exact) run.replaceHistory(history.ops());
  return history;
}

/** Like `maskRecorded`, for a run that has ended in an error. */
export function maskAborted(run: StoredRun, spec: TestSpec): void {
  if (!mayLearnSecrets(spec)) return;
  try {
    maskLogsAndOrigin(run, spec, maskOutput);
    if (run.digest().lines > 0) maskHistoryFile(run, spec, parseHistory(readFileSync(run.historyPath, 'utf8')));
  } catch {
    // A failure of the store must not hide the run's own error, which may be a full disk.
  }
}

/** Masks the secrets that became known after a file had been written, and returns the run as it may be shown. */
function maskRecorded(run: StoredRun, outcome: TestedRun): TestedRun {
  const { spec, results, messages, applicationTrace } = outcome;
  const history = maskHistoryFile(run, spec, outcome.history);
  if (!mayLearnSecrets(spec) && history === outcome.history) return outcome;
  // A trace quotes log lines, in which it also masks values by their names.
  maskLogsAndOrigin(run, spec, results.trace === undefined ? maskOutput : maskCredentials);
  return {
    ...outcome,
    history,
    results: maskedResults(results),
    ...(messages && { messages: { ...messages, places: messages.places, types: messages.types.map(maskOutput) } }),
    ...(applicationTrace && { applicationTrace: withOutputMasked(applicationTrace) }),
  };
}

/** Closes the history, and writes results.json, junit.xml, and index.html. The results name no file that a failed write has left out. */
export async function store(run: StoredRun, exact: TestedRun, options: StoreOptions): Promise<TestedRun> {
  const outcome = maskRecorded(run, exact);
  const { spec, history } = outcome;
  const results: Results = {
    ...outcome.results,
    history: run.close(),
    store: run.path,
    report: options.report ? `${run.path}/index.html` : null,
  };
  run.writeResults(results);
  const folder = run.hasFailed ? null : run.path;
  run.writeFile('junit.xml', renderJunit([{ results, spec }]));
  const scheduled = capabilitiesOf(spec.runtime).deterministic ? spec : scheduledTestOf(exact);
  if (scheduled.schedule !== undefined) {
    const { scheduleOf } = await import('../../harness/results/schedule-of.ts');
    run.writeFile('schedule.yaml', scheduleOf(scheduled));
  }
  const steps = isApplicationRun(outcome) && !run.hasFailed ? await storeSteps(run, outcome, options) : {};
  if (options.report && !run.hasFailed) {
    const { renderHtml, timeOfInterest, messagesAround } = await import('../../reports/html/html.ts');
    const { readNodeLogs } = await import('../../reports/html/node-logs.ts');
    const input = { results, spec: maskedSpec(spec), history, search: run.origin.search };
    const messages =
      outcome.messages === undefined ? undefined : messagesAround(outcome.messages, timeOfInterest(input));
    if (messages !== undefined) run.writeFile('messages.json', `${JSON.stringify(messages)}\n`);
    run.writeFile('index.html', renderHtml({ ...input, ...steps, messages, logs: readNodeLogs(run.path) }));
  }
  // Shrinking in real time takes its faults from the history.
  return {
    ...outcome,
    history: exact.history,
    results: run.hasFailed ? { ...results, store: folder, report: null } : results,
  };
}

async function storeSteps(run: StoredRun, outcome: TestedRun, { source }: StoreOptions): Promise<StoredSteps> {
  const { applicationTrace } = outcome;
  const { loadSteps, writeSteps } = await import('../../reports/store/stored-steps.ts');
  const checks = failuresOf(outcome).flatMap(({ location }) => location ?? []);
  const excerpts = source ? readExcerpts([...checks, ...locationsIn(applicationTrace?.steps ?? [])]) : {};
  writeSteps(run, { applicationTrace, excerpts });
  return loadSteps(run.path);
}
