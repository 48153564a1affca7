/** Runs a test in a runtime, records its history, and checks it. */

import { checkSafely, type Verdict } from '../../checkers/checker.ts';
import { noCommandCompleted } from '../../checkers/properties/command-exits.ts';
import { withDigests, withPositions } from '../../checkers/properties/convergence.ts';
import { countFaults } from '../../checkers/properties/faults.ts';
import { type History, HistoryBuilder } from '../../history/history.ts';
import { encodeHistory } from '../../history/jsonl.ts';
import type { Op } from '../../history/op.ts';
import { isRefusal } from '../../history/refusal.ts';
import { SpecError } from '../diagnostics/bad-input.ts';
import type { ApplicationTrace } from '../explanations/application-trace.ts';
import type { ClusterView } from '../generators/generator.ts';
import { specOptions } from '../options/spec-options.ts';
import type { Test } from '../parts/test.ts';
import type { ExchangeLog } from '../recording/exchange-log.ts';
import type { LogBuffer } from '../recording/log-buffer.ts';
import type { RecordedMessages } from '../recording/message-log.ts';
import { checkAssertions } from '../results/assertions.ts';
import { ErrorsWithoutFaults } from '../results/errors-without-faults.ts';
import type { Execution, NativeTranscript, ProgramFailure, Quiescence } from '../results/execution.ts';
import { withoutPrematureVerdicts } from '../results/flood.ts';
import { quoteLog } from '../results/log-tail.ts';
import { checkExits, withLastExit } from '../results/node-exits.ts';
import { type Results, resultsOf } from '../results/results.ts';
import { withCoverage } from '../scenarios/coverage.ts';
import { maskSecrets } from '../secrets/secrets.ts';
import { capabilitiesOf } from '../spec/capabilities.ts';
import { isFaultOp } from '../spec/fault.ts';
import { broadcast } from '../support/broadcast.ts';
import { clientNodesOf } from '../systems/roles.ts';
import { hasTriggerOn } from '../systems/server-triggers.ts';
import type { Decider, Journal, Runtime } from './interfaces.ts';
import { Interpreter } from './interpreter.ts';
import { followersIn, leaderFollowingOf } from './leader-following.ts';
import { balancerOf } from './load-balancing.ts';
import { checkTerms, termInvariants } from './raft-terms.ts';
import { checkStart, executeConfirmingStart, startUpChecker } from './start-up.ts';

/** The results of a run, together with its history. */
export interface RunOutcome {
  /** The verdict and statistics. `store` and `report` are null unless the run was stored. */
  readonly results: Results;
  /** Every invocation and completion, in order. */
  readonly history: History;
  /** The messages of the run, if they were recorded for a diagram. */
  readonly messages?: RecordedMessages;
  /** @internal */
  readonly transcript?: NativeTranscript;
  /** See `ScenarioActivity.credentials`. @internal */
  readonly credentials?: readonly string[];
  /** The steps of an application, if they were recorded for its report. @internal */
  readonly applicationTrace?: ApplicationTrace;
}

/**
 * Runs a test and writes each line to the journal as it happens. Aborting `signal` stops new client ops, heals the
 * faults, and checks the partial history. The verdict is then `unknown` unless there is a violation.
 *
 * Errors from the runtime and the journal propagate, because they are failures of the harness and not verdicts.
 *
 * @param logs Receives a copy of the nodes' logs.
 * @param exchangeLog Receives the requests and replies that clients report.
 * @throws SpecError if the runtime cannot inject a requested fault.
 */
export async function runTest(
  test: Test,
  runtime: Runtime,
  journal: Journal,
  signal?: AbortSignal,
  logs?: LogBuffer,
  exchangeLog?: ExchangeLog,
): Promise<RunOutcome> {
  checkFaults(test, runtime);
  const beganMs = performance.now();
  const builder = new HistoryBuilder();
  const errorWatch = test.system.kind === 'state-machine' || test.scenario ? undefined : new ErrorsWithoutFaults();
  const recording: Journal = {
    record(op: Op) {
      // A scenario's faults are not known in advance.
      if (test.scenario && isFaultOp(op)) checkFaults({ ...test, faults: [op.value.f] }, runtime);
      builder.push(op);
      errorWatch?.record(op);
      journal.record(op);
    },
    log(node, time, rawText) {
      const text = maskSecrets(rawText);
      errorWatch?.log(node, time, text);
      logs?.add(node, time, text);
      journal.log(node, time, text);
    },
    flush: () => journal.flush(),
    exchanged: (index, exchanges) => exchangeLog?.add(index, exchanges),
    nodeChanged: (change) => journal.nodeChanged?.(change),
    counted: (counts) => journal.counted?.(counts),
    invariantBroken: (broken) => journal.invariantBroken?.(broken),
    messagesFromMs: journal.messagesFromMs,
    announce: journal.announce ?? ((notice) => broadcast('notice', notice)),
    trace: journal.trace,
    programSteps: journal.programSteps,
    visited: journal.visited,
    census: journal.census,
    inputs: journal.inputs,
    functions: journal.functions,
    coveredPackages: journal.coveredPackages,
    ...(journal.steps === undefined ? {} : { steps: (steps) => journal.steps?.(steps) }),
    ...(journal.covered === undefined ? {} : { covered: (lines) => journal.covered?.(lines) }),
  };
  let decider: Decider | undefined;
  const interrupt = (): void => decider?.interrupt();
  signal?.addEventListener('abort', interrupt, { once: true });
  try {
    const rawExecution = await executeConfirmingStart(runtime, {
      test,
      journal: recording,
      signal,
      begin(view) {
        decider = interpret(test, view, recording);
        if (signal?.aborted) decider.interrupt();
        return decider;
      },
    });
    const interrupted = signal?.aborted ?? false;
    const { messages, transcript, programSteps, sites, inputs, census } = rawExecution;
    if (census !== undefined) journal.census?.(census);
    if (inputs !== undefined) journal.inputs?.(inputs);
    if (sites !== undefined) journal.visited?.(sites, rawExecution.behaviour, rawExecution.fileOperations);
    if (programSteps !== undefined) journal.programSteps?.(programSteps);
    if (transcript !== undefined) journal.transcribed?.(transcript);
    for (const warning of rawExecution.databaseWarnings ?? []) broadcast('warning', warning);
    journal.flush();
    const history = builder.build();
    const followers = followersIn(test, history);
    const remarks = [...(rawExecution.remarks ?? []), ...followers.remarks];
    const execution = withTermsChecked(test, history, { ...rawExecution, remarks });
    const checkers = checkRun(test, history, execution, interrupted);
    const wallMs = Math.round(performance.now() - beganMs);
    const results = resultsOf(
      {
        test,
        history,
        execution,
        checkers,
        interrupted,
        wallMs,
        errors: errorWatch?.errors(isThrownIn(test, execution, followers.refusing)) ?? [],
      },
      await digestOf(journal, history),
    );
    const credentials = execution.scenario?.credentials;
    return {
      results,
      history,
      ...(credentials && { credentials }),
      ...(messages && { messages }),
      ...(transcript && { transcript }),
    };
  } catch (error) {
    // Save the partial history for debugging. A flush error is ignored so that it does not hide the original error.
    try {
      journal.flush();
    } catch {}
    throw error;
  } finally {
    signal?.removeEventListener('abort', interrupt);
  }
}

/** Throws a SpecError if the runtime cannot inject one of the test's faults. */
export function checkFaults(test: Test, runtime: Runtime): void {
  const [trigger] = test.triggers ?? [];
  const diskRefusal = hasTriggerOn('fsync', test.triggers) && runtime.refuses('slow-disk', test.system);
  if (diskRefusal) {
    throw SpecError.unsupported(`the ${runtime.name} runtime cannot inject faults during an fsync: ${diskRefusal}`);
  }
  if (trigger !== undefined && test.system.kind !== 'server' && runtime.refusesTriggers !== undefined) {
    throw SpecError.unsupported(
      `the ${runtime.name} runtime cannot inject faults at the trigger ${trigger.name}: ${runtime.refusesTriggers}`,
    );
  }
  for (const fault of test.faults ?? []) {
    const reason = runtime.refuses(fault, test.system);
    if (reason === undefined) continue;
    throw SpecError.unsupported(`the ${runtime.name} runtime cannot inject the fault ${fault}: ${reason}`);
  }
}

export function interpret(test: Test, view: ClusterView, journal: Journal): Interpreter {
  const { concurrency, opTimeoutMs, seed } = test.spec;
  const nodeIds = clientNodesOf(test);
  return new Interpreter({
    generator: test.generator,
    ...(test.interrupted === undefined ? {} : { interrupted: test.interrupted }),
    concurrency,
    nodeIds,
    balancer: balancerOf(test.spec, nodeIds),
    leaderFollowing: leaderFollowingOf(test),
    opTimeoutMs,
    isRead: (f) => test.service.isRead(f),
    seed,
    view,
    nemeses: test.nemeses,
    onExchanges: (index, exchanges) => journal.exchanged?.(index, exchanges),
    onLog: (time, text) => journal.log('harness', time, text),
  });
}

/** A client may return `info` instead of throwing. For a Maelstrom program, `info` is an ordinary reply. */
function isThrownIn(
  { system }: Test,
  { thrownErrors }: Execution,
  followers: readonly string[],
): (completion: Op) => boolean {
  const thrown = new Set<unknown>(thrownErrors);
  return ({ type, error, node = '' }) => {
    if (followers.includes(node) || isRefusal(error)) return false;
    return thrown.has(error) || (type === 'info' && system.kind !== 'program');
  };
}

/** Adds the violations and warnings that the polls of the nodes' terms show. */
function withTermsChecked({ guarantees }: Test, history: History, execution: Execution): Execution {
  const { termPolls, brokenInvariants, remarks = [] } = execution;
  if (termPolls === undefined) return execution;
  const { broken, warnings } = checkTerms(termPolls, history, guarantees);
  return { ...execution, brokenInvariants: [...brokenInvariants, ...broken], remarks: [...remarks, ...warnings] };
}

function checkRun(test: Test, history: History, execution: Execution, interrupted: boolean): Record<string, Verdict> {
  if (execution.startFailure !== undefined) return { [startUpChecker]: checkStart(execution.startFailure) };
  const verdicts: Record<string, Verdict> = {};
  for (const checker of test.checkers) verdicts[checker.name] = checkSafely(checker, history);
  if (verdicts.scenario && execution.scenario)
    verdicts.scenario = withCoverage(verdicts.scenario, execution.scenario, test.spec, history);
  const invariants = checkInvariants(test, execution);
  if (invariants !== undefined) verdicts.invariants = invariants;
  if (execution.digests !== undefined)
    verdicts.convergence = withDigests(verdicts.convergence, execution.digests, execution.hasSettledApart);
  if (verdicts.recovery?.valid === false) {
    const { digests = [], excusedExits = [], nodeChanges } = execution;
    verdicts.recovery = withLastExit(withPositions(verdicts.recovery, digests), excusedExits, nodeChanges);
  }
  if (execution.assertions !== undefined) {
    const verdict = checkAssertions(execution.assertions);
    verdicts.assertions = verdict;
    const { reason, ...counts } = verdicts.commands ?? {};
    if (reason === noCommandCompleted && verdict.evaluated > 0) verdicts.commands = { ...counts, valid: true };
  }
  if (execution.audit !== undefined) verdicts.audit = execution.audit;
  if (execution.holds !== undefined) verdicts.holds = execution.holds;
  if (execution.finalChecks !== undefined) verdicts['final-checks'] = execution.finalChecks;
  if (execution.exits !== undefined) verdicts.nodes = checkExits(execution.exits, test, history);
  if (execution.misdeeds !== undefined) verdicts.nodes = checkProgramFailures(execution.misdeeds);
  if (execution.excusedExits !== undefined)
    verdicts.nodes = { valid: true, ...verdicts.nodes, excusedExits: execution.excusedExits.length };
  if (verdicts.stats?.ok === 0 && verdicts.nodes?.valid !== false) {
    verdicts.stats = withLastLines(verdicts.stats, execution.lastLines);
  }
  if (execution.quiescence !== undefined) verdicts.recovery = withQuiescence(verdicts.recovery, execution.quiescence);
  // A cluster that never served an op cannot fail to recover: nothing was tested.
  if (verdicts.stats?.ok === 0 && verdicts.recovery?.valid === false) {
    // After a cold start, however, a fault can break it before its first op.
    const isBroken = specOptions(test.spec).coldStart && Object.keys(countFaults(history)).length > 0;
    const reason = `${verdicts.recovery.reason}; no op ever succeeded, so compare with a run without faults`;
    verdicts.recovery = { ...verdicts.recovery, ...(isBroken ? { reason } : { valid: 'unknown' }) };
  }
  if (execution.flood !== undefined) return withoutPrematureVerdicts(verdicts, test, history);
  if (!interrupted) return verdicts;
  // An interrupted run had no chance to recover.
  if (verdicts.recovery?.valid === false) verdicts.recovery = { valid: 'unknown', reason: 'interrupted' };
  // It may also have had no chance to serve an op.
  if (verdicts.stats?.valid === false) verdicts.stats = { ...verdicts.stats, valid: 'unknown' };
  verdicts.run = { valid: 'unknown', reason: 'interrupted' };
  return verdicts;
}

/**
 * Adds the quiescence check to the recovery verdict. Nodes that still diverge or have pending work have not recovered.
 */
function withQuiescence(recovery: Verdict = { valid: true }, quiescence: Quiescence): Verdict {
  if ('afterMs' in quiescence) return { ...recovery, restedAfterMs: quiescence.afterMs };
  const reason = `the nodes did not settle: ${quiescence.reason}`;
  return { ...recovery, valid: false, reason: recovery.valid === false ? `${recovery.reason}; ${reason}` : reason };
}

/** Returns the verdict on the invariants, or undefined if there are none or the runtime cannot observe every step. */
function checkInvariants({ system, spec }: Test, { brokenInvariants, termPolls }: Execution): Verdict | undefined {
  const [first] = brokenInvariants;
  if (first !== undefined) {
    return { valid: false, reason: `${first.name} was broken: ${first.reason}`, broken: brokenInvariants };
  }
  if (termPolls?.some(({ term }) => term > 0)) return { valid: true, watched: termInvariants };
  if (system.invariants.length === 0 || !capabilitiesOf(spec.runtime).inProcess) return undefined;
  return { valid: true, watched: system.invariants.map(({ name }) => name) };
}

function checkProgramFailures(misdeeds: readonly ProgramFailure[]): Verdict {
  const [first] = misdeeds;
  if (first === undefined) return { valid: true };
  const { node, deed, time, log } = first;
  return {
    valid: false,
    reason: `${(time / 1e9).toFixed(1)} s into the run, ${node} ${deed}. ${quoteLog(log)}`,
    misdeeds,
  };
}

/** Quotes a node's log in the verdict, because the log may explain why no op succeeded. */
function withLastLines(stats: Verdict, lastLines: Execution['lastLines'] = {}): Verdict {
  const [firstLog] = Object.entries(lastLines).filter(([, lines]) => lines.length > 0);
  return firstLog === undefined
    ? stats
    : { ...stats, reason: `${stats.reason}. ${quoteLog(firstLog[1], `${firstLog[0]}'s`)}` };
}

/** Returns the journal's digest. Without one, the history is hashed on first use, because few callers read the hash. */
async function digestOf(journal: Journal, history: History): Promise<Results['history']> {
  if (journal.digest !== undefined) return journal.digest();
  // Imported lazily, because the simulator also runs in browsers.
  const { createHash } = await import('node:crypto');
  let sha256: string | undefined;
  return {
    lines: history.length,
    get sha256() {
      if (sha256 !== undefined) return sha256;
      const hash = createHash('sha256');
      for (const lines of encodeHistory(history)) hash.update(lines);
      sha256 = hash.digest('hex');
      return sha256;
    },
  };
}
