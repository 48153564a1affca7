/**
 * The steps from a prepared history to its verdict, shared by `ftest check` and the library. They are a generator that
 * yields each call of a checker, so that one caller can use worker threads and the other can stay synchronous.
 */
import type { Verdict } from '../checkers/checker.ts';
import type { TimeOrder } from '../history/by-time.ts';
import type { History } from '../history/history.ts';
import { Keyword } from '../history/value.ts';
import { findWorkload } from './find-workload.ts';
import type { HistoryChecker, SuppliedFacts } from './history-checker.ts';
import { byTimeIfConcatenated, describeAmbiguity, otherInterpretations } from './interpretations.ts';
import { lookalikeIn } from './lookalikes.ts';
import { applyStrictMode } from './proof.ts';
import { type CheckerCall, type CheckResult, checkInOrder, limitToProven, noOpsVerdict } from './run-checkers.ts';

export interface CheckRequest {
  /** The name of the history in messages. */
  readonly file: string;
  /** The workload's name, or undefined to infer it from the ops. */
  readonly workload: string | undefined;
  readonly models: readonly string[];
  readonly facts: SuppliedFacts;
  readonly checkerOf: (workload: string) => HistoryChecker;
  /** Whether the caller left the key field unspecified. */
  readonly isKeyUnspecified: boolean;
  /** Whether the caller left the order of ops unspecified. */
  readonly isOrderUnspecified: boolean;
  /** Whether the history comes from an ftest run. */
  readonly isRun: boolean;
  /** Whether a valid verdict needs an order that explains the history. */
  readonly isStrict: boolean;
}

export interface Decision extends CheckResult {
  /** Absent if the history has no ops. */
  readonly checker?: HistoryChecker;
  /** Notes to display with the verdict. */
  readonly notes: readonly string[];
}

type Steps<Result> = Generator<CheckerCall, Result, Verdict>;

export function* decide(lines: TimeOrder, request: CheckRequest): Steps<Decision> {
  const { file, models, facts } = request;
  // Object options, such as an initial value, imply an object workload.
  // Transactions on registers take a single initial value too.
  const { initial, ...otherOptions } = facts.objects;
  const isScalar = initial !== undefined && (typeof initial !== 'object' || initial instanceof Keyword);
  const mayBeTransactional = isScalar && lines.history.fNames.includes('txn') && Object.keys(otherOptions).length === 0;
  const impliesObjects = models.length === 0 && Object.keys(facts.objects).length > 0 && !mayBeTransactional;
  const workload = request.workload ?? findWorkload(lines.history, impliesObjects ? ['linearizable'] : models, file);
  if (workload === null)
    return { verdict: limitToProven(lines.history, noOpsVerdict, false), history: lines.history, notes: [] };
  const checker = request.checkerOf(workload);
  const { history, verdict: checkerVerdict, notes } = yield* checkInterpretations(lines, checker, request);
  const provenVerdict = limitToProven(history, checkerVerdict, request.isRun);
  const verdict = request.isStrict ? applyStrictMode(provenVerdict, checker) : provenVerdict;
  const lookalike = verdict.valid === false ? lookalikeIn(history) : undefined;
  const allNotes = [...lines.history.notes, ...notes, verdict.note, verdict.warning, lookalike];
  return { verdict, history, checker, notes: allNotes.filter((note) => typeof note === 'string') };
}

/** Checks the history. If another interpretation reverses the verdict, reports unknown and says how to choose. */
function* checkInterpretations(lines: TimeOrder, checker: HistoryChecker, request: CheckRequest): Steps<Decision> {
  const { file, facts } = request;
  const spelling = facts.spelling ?? 'flags';
  const result = yield* checkInOrder(lines, checker);
  const { valid } = result.verdict;
  const byTime = request.isOrderUnspecified && checker.realTime ? byTimeIfConcatenated(lines, file) : undefined;
  if (byTime !== undefined) {
    const validByTime = (yield* checkInOrder(byTime, checker)).verdict.valid;
    const [time, line] = spelling === 'flags' ? ['--order time', '--order line'] : ["order: 'time'", "order: 'line'"];
    if (valid === 'unknown' || validByTime !== !valid) {
      return { ...result, notes: [`${concatenationHint}: use ${time} to order the ops by time`] };
    }
    const verdicts = `the history is ${validityName(valid)} in line order but ${validityName(validByTime)} in time order`;
    return unknownDecision(
      lines.history,
      `${verdicts}; ${concatenationHint}: use ${time}, or ${line} if the lines are already in order`,
    );
  }
  if (request.workload === undefined && request.isKeyUnspecified && valid !== 'unknown') {
    for (const interpretation of otherInterpretations(lines, checker.workload, valid)) {
      const { verdict } = yield* checkInOrder(interpretation.lines, request.checkerOf(interpretation.workload));
      if (verdict.valid === valid || (verdict.valid === 'unknown' && interpretation.isEquallyLikely !== true)) continue;
      return unknownDecision(
        lines.history,
        describeAmbiguity(checker.workload, interpretation, [valid, verdict.valid], spelling),
      );
    }
  }
  return { ...result, notes: [] };
}

const concatenationHint =
  "each client's lines form one block and the timestamps restart in each block, as in concatenated logs";

const validityName = (valid: boolean): string => (valid ? 'valid' : 'invalid');

const unknownDecision = (history: History, reason: string): Decision => ({
  verdict: { valid: 'unknown', reason },
  history,
  notes: [],
});
