/** One run with a folder in the store: the history as it happens, then results and reports. */
import { writeSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { commandLine } from '../../cli/command-line.ts';
import { exitCodes, TargetFailed } from '../../cli/exit.ts';
import type { RunOptions } from '../../cli/program.ts';
import { follow } from '../../cli/terminal/follow.ts';
import { unrecorded } from '../../harness/memory-journal.ts';
import type { Journal, Runtime } from '../../harness/ports.ts';
import { type Registry, resolveTest } from '../../harness/resolved-test.ts';
import type { Results } from '../../harness/results.ts';
import { type RunOutcome, runTest } from '../../harness/run.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { withHeadline } from '../../reports/headline.ts';
import { renderJunit } from '../../reports/junit.ts';
import { createRun, type StoredRun } from '../../reports/store.ts';
import { placeOf } from '../config/own-files.ts';
import { version } from '../version.ts';
import { watchedRuntime } from './endless-step.ts';

export type StoreOptions = Pick<RunOptions, 'store' | 'report' | 'quiet' | 'failFast'>;

export interface Outcome extends RunOutcome {
  readonly spec: TestSpec;
}

/**
 * Runs the spec; each line goes to the journal as it happens. Throws a TargetFailed where the user's own target cannot go
 * on, and ends the process where it never comes back.
 */
export function perform(spec: TestSpec, registry: Registry, journal: Journal, signal?: AbortSignal): Promise<Outcome> {
  const isWatched = spec.config !== undefined && spec.runtime === 'sim';
  return performWith(isWatched ? watchedRuntime : (runtime) => runtime, spec, registry, journal, signal);
}

/** The same, for those who look after the time themselves. */
export const performUnwatched = (spec: TestSpec, registry: Registry, journal: Journal): Promise<Outcome> =>
  performWith((runtime) => runtime, spec, registry, journal);

async function performWith(
  changed: (runtime: Runtime) => Runtime,
  spec: TestSpec,
  registry: Registry,
  journal: Journal,
  signal?: AbortSignal,
): Promise<Outcome> {
  const known = await registry.runtimes.get(spec.runtime)?.();
  if (known === undefined) throw new Error(`the registry has no runtime ${spec.runtime}`);
  const runtime = changed(known);
  const test = resolveTest(spec, registry);
  process.prependListener('exit', refuseVerdict);
  try {
    const outcome = await runTest(test, runtime, journal, signal);
    return { ...outcome, results: withHeadline(outcome.results, outcome.history), spec };
  } catch (error) {
    throw spec.config === undefined && spec.program === undefined ? error : blameTarget(error);
  } finally {
    process.off('exit', refuseVerdict);
  }
}

/** Code of the user that ends the process in the middle of a run must not make CI green. */
function refuseVerdict(code: number): void {
  if (code > exitCodes.unknown || !isMainThread) return;
  process.exitCode = exitCodes.harnessFailed;
  writeSync(2, 'ftest: code of the target ended the process before there was a verdict, as process.exit() does\n');
}

/** Where a node throws or ends by itself, runtimes throw a plain Error. */
function blameTarget(error: unknown): unknown {
  if (!(error instanceof Error) || error.name !== 'Error') return error;
  const place = placeOf(error.cause);
  return new TargetFailed(place === undefined ? error.message : `${error.message} (${place})`, { cause: error });
}

/** Runs the spec in a fresh folder of the store. Whatever fails, the folder keeps what was recorded. */
export async function runStored(
  spec: TestSpec,
  registry: Registry,
  options: StoreOptions,
  signal: AbortSignal,
): Promise<Outcome> {
  const run = openRun(spec, options);
  if (options.quiet && !options.failFast) {
    const outcome = await perform(spec, registry, run, signal);
    return store(run, await withMessagesOfMoment(outcome, registry, signal), options);
  }
  const failure = new AbortController();
  // Not at once: the run is in the middle of a step.
  const onViolation = options.failFast ? () => void setImmediate(() => failure.abort()) : undefined;
  const follower = follow(run, spec, { quiet: options.quiet, onViolation });
  try {
    const either = AbortSignal.any([signal, failure.signal]);
    const outcome = await perform(spec, registry, follower.journal, either);
    return await store(run, await withMessagesOfMoment(outcome, registry, either), options);
  } finally {
    await follower.stop();
  }
}

/**
 * Where the log of messages was full before it went wrong, the simulator does the run again, and keeps those around
 * that moment.
 */
export async function withMessagesOfMoment(
  outcome: Outcome,
  registry: Registry,
  signal: AbortSignal,
): Promise<Outcome> {
  const { messages, spec, results } = outcome;
  if (messages === undefined || messages.sentUs.length === messages.total) return outcome;
  if (spec.runtime !== 'sim' || results.valid !== false || signal.aborted) return outcome;
  const fullMs = (messages.sentUs.at(-1) ?? 0) / 1000;
  const { momentOfInterest } = await import('../../reports/html.ts');
  const atMs = momentOfInterest(outcome);
  if (atMs <= fullMs) return outcome;
  const again = await perform(spec, registry, { ...unrecorded, messagesFromMs: atMs - fullMs / 10 }, signal);
  return again.messages === undefined ? outcome : { ...outcome, messages: again.messages };
}

export function openRun(spec: TestSpec, options: StoreOptions): StoredRun {
  const run = createRun(options.store, {
    spec,
    versions: { ftest: version, node: process.versions.node },
    commandLine: commandLine(process.argv.slice(2)),
    startedAt: new Date().toISOString(),
  });
  if (options.report) run.messagesFromMs = 0;
  return run;
}

/** Ends the recording and writes results.json, junit.xml, and index.html beside it. */
export async function store(run: StoredRun, outcome: Outcome, options: StoreOptions): Promise<Outcome> {
  const { spec, history } = outcome;
  const results: Results = {
    ...outcome.results,
    history: run.close(),
    store: run.path,
    report: options.report ? `${run.path}/index.html` : null,
  };
  run.writeResults(results);
  run.writeJunit(renderJunit([{ results, spec }]));
  if (spec.schedule !== undefined) {
    const { scheduleOf } = await import('../../harness/schedule/schedule-of.ts');
    run.writeSchedule(scheduleOf(spec));
  }
  if (options.report) {
    const [{ renderHtml, momentOfInterest }, { messagesAround }, { readNodeLogs }] = await Promise.all([
      import('../../reports/html.ts'),
      import('../../reports/messages.ts'),
      import('../../reports/node-logs.ts'),
    ]);
    const input = { results, spec, history };
    const messages =
      outcome.messages === undefined ? undefined : messagesAround(outcome.messages, momentOfInterest(input));
    if (messages !== undefined) run.writeMessages(messages);
    run.writeHtml(await renderHtml({ ...input, messages, logs: readNodeLogs(run.path) }));
  }
  return { ...outcome, results };
}
