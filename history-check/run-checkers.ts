/** Runs the checker for one history and limits its verdict to what the history proves. */
import type { Verdict } from '../checkers/checker.ts';
import { ModelMismatch } from '../checkers/models/model.ts';
import { BadInput } from '../harness/diagnostics/bad-input.ts';
import type { TimeOrder } from '../history/by-time.ts';
import { displayText, withArticle } from '../history/display.ts';
import { type History, okCode } from '../history/history.ts';
import { CheckAbandoned } from './check-abandoned.ts';
import { limitedByGaps } from './gaps.ts';
import type { HistoryChecker, SearchLimits } from './history-checker.ts';

export interface CheckResult {
  readonly verdict: Verdict;
  /** The history that the verdict's indexes refer to. */
  readonly history: History;
}

/** A request to run a checker on a history. */
export interface CheckerCall {
  readonly history: History;
  readonly checker: HistoryChecker;
}

/**
 * Returns the checker's verdict. If tied timestamps make the line order stricter than the times (see `TimeOrder`), a
 * violation must also appear in the relaxed order. Otherwise the verdict is unknown.
 */
export function* checkInOrder(
  { history, relaxed, tied }: TimeOrder,
  checker: HistoryChecker,
): Generator<CheckerCall, CheckResult, Verdict> {
  const verdict = yield { history, checker };
  if (verdict.valid !== false || relaxed === undefined || tied === undefined || !checker.realTime) {
    return { verdict, history };
  }
  const relaxedVerdict = yield { history: relaxed, checker };
  if (relaxedVerdict.valid === false) return { verdict: relaxedVerdict, history: relaxed };
  const reason = `lines ${tied.join(' and ')} complete ops of two processes at the same timestamp at which both invoke their next op, and whether the history ${checker.breach} depends on which came first`;
  return { verdict: { ...relaxedVerdict, valid: 'unknown', reason }, history };
}

/**
 * Runs each checker that `steps` yields, on worker threads if that helps. An op that the model does not support throws
 * a BadInput with its line number. CheckAbandoned propagates, and any other failure makes the verdict unknown.
 */
export async function runCheckers<Result>(
  steps: Generator<CheckerCall, Result, Verdict>,
  limits: SearchLimits,
  file: string,
): Promise<Result> {
  let step = steps.next();
  while (!step.done) step = steps.next(await verdictOf(step.value.history, step.value.checker, limits, file));
  return step.value;
}

/** Runs the checkers on this thread. Their exceptions reach the caller. */
export function runCheckersSync<Result>(steps: Generator<CheckerCall, Result, Verdict>, limits: SearchLimits): Result {
  let step = steps.next();
  while (!step.done) {
    const { history, checker } = step.value;
    step = steps.next(checker.check(history, { ...limits, isSynchronous: true }) as Verdict);
  }
  return step.value;
}

async function verdictOf(
  history: History,
  checker: HistoryChecker,
  limits: SearchLimits,
  file: string,
): Promise<Verdict> {
  try {
    return await checker.check(history, limits);
  } catch (error) {
    if (error instanceof ModelMismatch) throw mismatchError(history, checker, error, file);
    if (error instanceof CheckAbandoned) throw error;
    return {
      valid: 'unknown',
      reason: `the checker failed: ${error instanceof Error ? error.message : String(error)}`,
    };
  }
}

function mismatchError(
  history: History,
  { workload, fs }: HistoryChecker,
  { index, message }: ModelMismatch,
  file: string,
): BadInput {
  const f = history.f(index);
  const problem = fs.includes(f)
    ? message
    : `the op is ${f.slice(0, 40)}, but ${withArticle(workload)} supports only ${fs.join(', ')}`;
  return BadInput.invalidHistory(displayText(`${file}:${history.line(index)}: ${problem}`));
}

/** The verdict on a history without client ops. */
export const noOpsVerdict: Verdict = {
  valid: 'unknown',
  reason: 'the history has no client ops, so nothing was proved',
};

/**
 * Limits a checker's verdict to what the history proves. Gaps can make it unknown. A history in which no op succeeded
 * is trivially valid, but a run with such a history is unknown, because it tested nothing.
 */
export function limitToProven(history: History, checkerVerdict: Verdict, isRun: boolean): Verdict {
  const verdict = limitedByGaps(checkerVerdict, history.gaps);
  if (verdict.valid !== true) return verdict;
  const invocations = history.clientInvocations();
  if (invocations.some((line) => history.types[history.completionOf(line)] === okCode)) return verdict;
  const reason = `no client op succeeded (${invocations.length} invoked), so nothing was tested`;
  return { ...verdict, valid: isRun ? 'unknown' : true, reason };
}
