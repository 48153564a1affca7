/** Performs one run of a spec. Every command that runs a test uses this. */

import { worst } from '../../checkers/checker.ts';
import { firstDifference, repeatOneIn, transcriptDifference } from '../../explore/runs/determinism.ts';
import { locationOf } from '../../harness/diagnostics/error-location.ts';
import {
  definitionThrew,
  ProgramFailed,
  ProgramNotStarted,
  RuntimeFailed,
  TargetFailed,
  withLocation,
} from '../../harness/diagnostics/failures.ts';
import { ExchangeLog } from '../../harness/recording/exchange-log.ts';
import { LogBuffer } from '../../harness/recording/log-buffer.ts';
import type { Results } from '../../harness/results/results.ts';
import { maskedResults } from '../../harness/results/run-secrets.ts';
import type { Journal, Runtime } from '../../harness/run/interfaces.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { type Registry, resolveTest } from '../../harness/run/resolved-test.ts';
import { type RunOutcome, runTest } from '../../harness/run/run.ts';
import { registerCredentials } from '../../harness/secrets/known-credentials.ts';
import { maskOfRun, maskOutput } from '../../harness/secrets/secrets.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { isDriven, type TestSpec } from '../../harness/spec/spec.ts';
import { testsServers } from '../../harness/systems/target-kind.ts';
import type { History } from '../../history/history.ts';
import { withClusterFacts } from '../../reports/cluster/cluster-facts.ts';
import { withHeadline } from '../../reports/explain/headline.ts';
import { quotesOf } from '../../reports/quotes/quoted-ops.ts';
import { withCpuWatch } from '../../runtime/real/real-time/cpu-watch.ts';
import { withDriver } from '../registry.ts';
import { withWatchdog } from '../simulator/step-watchdog.ts';

/** The result of `run`: the results, the history, and the complete spec. */
export interface TestedRun extends RunOutcome {
  /** The whole test, including the defaults and the seed. */
  readonly spec: TestSpec;
}

/**
 * Runs the spec, and gives each line to the journal as it happens. Throws one of the errors in failures.ts if the run
 * cannot continue, and kills the process if a target from a config file never returns from a step.
 *
 * A Node.js program can leave the simulation unnoticed, so each of its violations and a sample of its other runs are
 * repeated. If the histories differ, the run is at best unknown.
 *
 * @param violationJournal Observes the repetition of a violation.
 */
export async function perform(
  spec: TestSpec,
  registry: Registry,
  journal: Journal,
  signal?: AbortSignal,
  violationJournal = unrecorded,
): Promise<TestedRun> {
  const isStateMachine = registry.targets.get(spec.target)?.kind === 'state-machine';
  const isWatched = spec.config !== undefined && isStateMachine && capabilitiesOf(spec.runtime).inProcess;
  const run = await performUnwatched(spec, registry, journal, signal, isWatched ? watchedRuntime : undefined);
  if (isDriven(spec)) return run;
  const { valid, code } = run.results;
  if (code === undefined || (valid !== false && spec.seed % repeatOneIn !== 0) || signal?.aborted) return run;
  const rerun = await performUnwatched(spec, registry, valid === false ? violationJournal : unrecorded, signal);
  const difference =
    transcriptDifference(run.transcript, rerun.transcript) ??
    firstDifference([...run.history.ops()], [...rerun.history.ops()], spec);
  if (difference === undefined || signal?.aborted) return run;
  const checkers = { ...run.results.checkers, determinism: { valid: 'unknown' as const, reason: difference.reason } };
  return { ...run, results: { ...run.results, checkers, valid: worst([valid, 'unknown']) } };
}

const watchedRuntime = (runtime: Runtime): Runtime => ({
  ...runtime,
  execute: (session) => withWatchdog(() => runtime.execute(session)),
});

/** Returns a wrapper for `performUnwatched`, with which a run of programs rejects as soon as the signal aborts. */
export function discardedBy(signal: AbortSignal | undefined): (runtime: Runtime) => Runtime {
  // Each run has its own signal, because Node warns if one has more than ten listeners.
  const discardSignal = signal && AbortSignal.any([signal]);
  return (runtime) => ({ ...runtime, execute: (session) => runtime.execute({ ...session, discardSignal }) });
}

/** Like `perform`, but without the watchdog, for callers that enforce their own time limit. */
export async function performUnwatched(
  spec: TestSpec,
  registry: Registry,
  journal: Journal,
  signal?: AbortSignal,
  wrap = (runtime: Runtime) => runtime,
): Promise<TestedRun> {
  const runtime = await registry.runtimes.get(spec.runtime)?.(journal.announce);
  if (runtime === undefined) throw new Error(`the registry has no runtime ${spec.runtime}`);
  const test = await withDriver(resolveTest(spec, registry));
  try {
    const measured = capabilitiesOf(spec.runtime).virtualTime ? runtime : withCpuWatch(runtime);
    const logs = testsServers(test.system, spec) ? new LogBuffer() : undefined;
    const exchanges = new ExchangeLog();
    const { credentials = [], ...outcome } = await runTest(test, wrap(measured), journal, signal, logs, exchanges);
    registerCredentials(credentials);
    const explained = withQuotes(withHeadline(outcome.results, outcome.history), outcome.history, exchanges);
    const results = logs ? withClusterFacts(explained, outcome.history, test, logs.lines) : explained;
    return {
      ...outcome,
      results: test.system.kind === 'state-machine' ? results : maskedResults(results, maskOfRun(credentials)),
      spec,
    };
  } catch (error) {
    const classified = classifyError(error, spec);
    if (classified instanceof Error && maskOutput(classified.message) !== classified.message) {
      classified.message = maskOutput(classified.message);
    }
    throw classified;
  }
}

const withQuotes = (results: Results, history: History, exchanges: ExchangeLog): Results =>
  results.valid !== false || exchanges.isEmpty
    ? results
    : { ...results, ...quotesOf(results, history, ({ index }) => exchanges.of(index)) };

/** Gives a class to an error that the user's target has caused. Runtimes throw a plain Error if a node crashes. */
function classifyError(error: unknown, { simulator, config, program }: TestSpec): unknown {
  if (!(error instanceof Error)) return error;
  const isPlain = error.constructor === Error && error.name === Error.name;
  const options = { cause: error };
  if (simulator !== undefined && error instanceof RuntimeFailed) return new ProgramNotStarted(error.message, options);
  if (simulator !== undefined && isPlain) return new ProgramFailed(withLocation(error.message, error), options);
  if (isPlain && (config ?? program) !== undefined)
    return new TargetFailed(withLocation(error.message, error.cause ?? error), options);
  // A function that no wrapper covers, such as a target's `describe`, can be recognized only by its stack.
  const isUnattributed = [TypeError, RangeError, ReferenceError].some((kind) => error instanceof kind);
  return isUnattributed && config !== undefined && locationOf(error) !== undefined
    ? definitionThrew(`the code in ${config}`, error)
    : error;
}
