/** The one verb: carries a test out in a runtime, records its history, and judges it. */
import { checkSafely, type Verdict } from '../checkers/checker.ts';
import { type History, HistoryBuilder } from '../history/history.ts';
import { encodeHistory } from '../history/jsonl.ts';
import type { Op } from '../history/op.ts';
import { capabilitiesOf } from './capabilities.ts';
import { quoteLog } from './diagnostics/log-tail.ts';
import type { ClusterView } from './generators/generator.ts';
import { Interpreter } from './interpreter.ts';
import type { RecordedMessages } from './message-log.ts';
import type { Decider, Execution, Journal, Misdeed, NodeExit, Rest, Runtime } from './ports.ts';
import type { Test } from './resolved-test.ts';
import { type Results, resultsOf } from './results.ts';
import { SpecError } from './spec.ts';
import { balancerOf } from './systems/load-balancing.ts';
import { clientNodesOf } from './systems/roles.ts';

export interface RunOutcome {
  /** Everything but where it is stored: `store` and `report` are null. */
  readonly results: Results;
  readonly history: History;
  readonly messages?: RecordedMessages;
}

/**
 * Runs the test: every line goes to the journal as it happens. An abort of the signal ends it early: no new client
 * ops, heal, and the verdict on what there is, which is `unknown` unless something was violated.
 *
 * Throws a SpecError where the runtime cannot inject what the nemeses ask for, and what the runtime and the journal
 * throw: that is a failure of the harness, not a verdict.
 */
export async function runTest(
  test: Test,
  runtime: Runtime,
  journal: Journal,
  signal?: AbortSignal,
): Promise<RunOutcome> {
  checkFaults(test, runtime);
  const beganMs = performance.now();
  const builder = new HistoryBuilder();
  const recording: Journal = {
    record(op: Op) {
      builder.push(op);
      journal.record(op);
    },
    log: (node, time, text) => journal.log(node, time, text),
    flush: () => journal.flush(),
    nodeChanged: (change) => journal.nodeChanged?.(change),
    invariantBroken: (broken) => journal.invariantBroken?.(broken),
    messagesFromMs: journal.messagesFromMs,
    trace: journal.trace,
    ...(journal.steps === undefined ? {} : { steps: (steps) => journal.steps?.(steps) }),
  };
  let decider: Decider | undefined;
  const interrupt = (): void => decider?.interrupt();
  signal?.addEventListener('abort', interrupt, { once: true });
  try {
    const execution = await runtime.execute({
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
    journal.flush();
    const history = builder.build();
    const checkers = judge(test, history, execution, interrupted);
    const wallMs = Math.round(performance.now() - beganMs);
    const results = resultsOf(
      { test, history, execution, checkers, interrupted, wallMs },
      await digestOf(journal, history),
    );
    return { results, history, ...(execution.messages === undefined ? {} : { messages: execution.messages }) };
  } catch (error) {
    // What was recorded before it is what there is to find out why; a journal that cannot take it has said so already.
    try {
      journal.flush();
    } catch {}
    throw error;
  } finally {
    signal?.removeEventListener('abort', interrupt);
  }
}

function checkFaults(test: Test, runtime: Runtime): void {
  const [moment] = test.moments ?? [];
  if (moment !== undefined && runtime.refusesMoments !== undefined) {
    throw new SpecError(
      `the runtime ${runtime.name} cannot hit nodes at the moment ${moment.name}: ${runtime.refusesMoments}`,
    );
  }
  for (const fault of test.faults ?? []) {
    const reason = runtime.refuses(fault, test.system);
    if (reason === undefined) continue;
    throw new SpecError(`the runtime ${runtime.name} cannot inject the fault ${fault}: ${reason}`);
  }
}

/** Who decides in a run what clients and nemeses do. */
export function interpret(test: Test, view: ClusterView, journal: Journal): Interpreter {
  const { concurrency, opTimeoutMs, seed } = test.spec;
  const nodeIds = clientNodesOf(test);
  return new Interpreter({
    generator: test.generator,
    ...(test.interrupted === undefined ? {} : { interrupted: test.interrupted }),
    concurrency,
    nodeIds,
    balancer: balancerOf(test.spec, nodeIds),
    opTimeoutMs,
    isRead: (f) => test.service.isRead(f),
    seed,
    view,
    nemeses: test.nemeses,
    onLog: (time, text) => journal.log('harness', time, text),
  });
}

function judge(test: Test, history: History, execution: Execution, interrupted: boolean): Record<string, Verdict> {
  const verdicts: Record<string, Verdict> = {};
  for (const checker of test.checkers) verdicts[checker.name] = checkSafely(checker, history);
  const invariants = judgeInvariants(test, execution);
  if (invariants !== undefined) verdicts.invariants = invariants;
  if (execution.exits !== undefined) verdicts.nodes = judgeExits(execution.exits);
  if (execution.misdeeds !== undefined) verdicts.nodes = judgeMisdeeds(execution.misdeeds);
  if (verdicts.stats?.ok === 0 && verdicts.nodes?.valid !== false) {
    verdicts.stats = withLastLines(verdicts.stats, execution.lastLines);
  }
  if (execution.rest !== undefined) verdicts.recovery = withRest(verdicts.recovery, execution.rest);
  // Of what never served it cannot be said that it no longer does: nothing was tested.
  if (verdicts.stats?.ok === 0 && verdicts.recovery?.valid === false) {
    verdicts.recovery = { ...verdicts.recovery, valid: 'unknown' };
  }
  if (!interrupted) return verdicts;
  // A run that was stopped has not failed to recover.
  if (verdicts.recovery?.valid === false) verdicts.recovery = { valid: 'unknown', reason: 'interrupted' };
  // Nor has it failed to serve.
  if (verdicts.stats?.valid === false) verdicts.stats = { ...verdicts.stats, valid: 'unknown' };
  verdicts.run = { valid: 'unknown', reason: 'interrupted' };
  return verdicts;
}

/** A system that serves again has not recovered as long as its nodes differ, or have something left to do. */
function withRest(recovery: Verdict = { valid: true }, rest: Rest): Verdict {
  if ('afterMs' in rest) return { ...recovery, restedAfterMs: rest.afterMs };
  const reason = `the nodes did not come to rest: ${rest.reason}`;
  return { ...recovery, valid: false, reason: recovery.valid === false ? `${recovery.reason}; ${reason}` : reason };
}

/** Only the simulator sees every step of every node: elsewhere there is no verdict. */
function judgeInvariants({ system, spec }: Test, { brokenInvariants }: Execution): Verdict | undefined {
  const [first] = brokenInvariants;
  if (first !== undefined) {
    return { valid: false, reason: `${first.name} was broken: ${first.reason}`, broken: brokenInvariants };
  }
  if (system.invariants.length === 0 || !capabilitiesOf(spec.runtime).inProcess) return undefined;
  return { valid: true, watched: system.invariants.map(({ name }) => name) };
}

/** A node runs until it is killed: one that ends before has failed, even if no client noticed. */
function judgeExits(exits: readonly NodeExit[]): Verdict {
  const [first, ...others] = exits;
  if (first === undefined) return { valid: true };
  const { node, code, time, log } = first;
  const more = others.length === 0 ? '' : ` (${others.length} more did)`;
  const reason = `${node} ended with code ${code} at ${(time / 1e9).toFixed(1)} s, and nobody had killed it${more}. ${quoteLog(log)}`;
  return { valid: false, reason, exits };
}

function judgeMisdeeds(misdeeds: readonly Misdeed[]): Verdict {
  const [first] = misdeeds;
  if (first === undefined) return { valid: true };
  const { node, deed, time, log } = first;
  return {
    valid: false,
    reason: `${(time / 1e9).toFixed(1)} s after the start ${node} ${deed}. ${quoteLog(log)}`,
    misdeeds,
  };
}

/** Of nodes that never served, what they wrote may say why. */
function withLastLines(stats: Verdict, lastLines: Execution['lastLines'] = {}): Verdict {
  const [speaking] = Object.entries(lastLines).filter(([, lines]) => lines.length > 0);
  return speaking === undefined
    ? stats
    : { ...stats, reason: `${stats.reason}. ${quoteLog(speaking[1], `${speaking[0]}'s`)}` };
}

/** What the journal counted; of one that does not count, the history is encoded once more. */
async function digestOf(journal: Journal, history: History): Promise<Results['history']> {
  if (journal.digest !== undefined) return journal.digest();
  // Only here, for the simulator also runs in pages.
  const { createHash } = await import('node:crypto');
  const hash = createHash('sha256');
  for (const lines of encodeHistory(history)) hash.update(lines);
  return { lines: history.length, sha256: hash.digest('hex') };
}
