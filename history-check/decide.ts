/**
 * The steps from a prepared history to its verdict, shared by `ftest check` and the library. They are a generator that
 * yields each call of a checker, so that one caller can use worker threads and the other can stay synchronous.
 */
import type { Verdict } from '../checkers/checker.ts';
import type { TimeOrder } from '../history/by-time.ts';
import type { History } from '../history/history.ts';
import { Keyword } from '../history/value.ts';
import { findWorkload } from './find-workload.ts';
import { byTimeIfConcatenated, describeAmbiguity, otherInterpretations } from './interpretations.ts';
import type { Judge, SuppliedFacts } from './judge.ts';
import { type CheckerCall, type Judgement, judgeInOrder, limitToProven, noOps } from './judge-history.ts';
import { lookalikeIn } from './lookalikes.ts';
import { applyStrictMode } from './proof.ts';

export interface Question {
  /** The name of the history in messages. */
  readonly file: string;
  /** The workload's name, or undefined to infer it from the ops. */
  readonly workload: string | undefined;
  readonly models: readonly string[];
  readonly given: SuppliedFacts;
  readonly judgeOf: (workload: string) => Judge;
  /** Whether the caller left the key field unspecified. */
  readonly isKeyOpen: boolean;
  /** Whether the caller left the order of ops unspecified. */
  readonly isOrderOpen: boolean;
  /** Whether the history comes from an ftest run. */
  readonly isRun: boolean;
  /** Whether a valid verdict needs an order that explains the history. */
  readonly isStrict: boolean;
}

export interface Answer extends Judgement {
  /** Absent if the history has no ops. */
  readonly judge?: Judge;
  /** Notes to display with the verdict. */
  readonly notes: readonly string[];
}

type Steps<Result> = Generator<CheckerCall, Result, Verdict>;

export function* decide(lines: TimeOrder, question: Question): Steps<Answer> {
  const { file, models, given } = question;
  // Object options, such as an initial value, imply an object workload.
  // Transactions on registers take a single initial value too.
  const { initial, ...others } = given.objects;
  const isSingle = initial !== undefined && (typeof initial !== 'object' || initial instanceof Keyword);
  const isShared = isSingle && lines.history.fNames.includes('txn') && Object.keys(others).length === 0;
  const isOfObjects = models.length === 0 && Object.keys(given.objects).length > 0 && !isShared;
  const workload = question.workload ?? findWorkload(lines.history, isOfObjects ? ['linearizable'] : models, file);
  if (workload === null)
    return { verdict: limitToProven(lines.history, noOps, false), history: lines.history, notes: [] };
  const judge = question.judgeOf(workload);
  const { history, verdict: found, notes } = yield* checkInterpretations(lines, judge, question);
  const proved = limitToProven(history, found, question.isRun);
  const verdict = question.isStrict ? applyStrictMode(proved, judge) : proved;
  const lookalike = verdict.valid === false ? lookalikeIn(history) : undefined;
  const all = [...lines.history.notes, ...notes, verdict.note, verdict.warning, lookalike];
  return { verdict, history, judge, notes: all.filter((note) => typeof note === 'string') };
}

/** Checks the history. If another interpretation reverses the verdict, reports unknown and says how to choose. */
function* checkInterpretations(lines: TimeOrder, judge: Judge, question: Question): Steps<Answer> {
  const { file, given } = question;
  const spelling = given.spelling ?? 'flags';
  const judgement = yield* judgeInOrder(lines, judge);
  const { valid } = judgement.verdict;
  const byTime = question.isOrderOpen && judge.realTime ? byTimeIfConcatenated(lines, file) : undefined;
  if (byTime !== undefined) {
    const other = (yield* judgeInOrder(byTime, judge)).verdict.valid;
    const [time, line] = spelling === 'flags' ? ['--order time', '--order line'] : ["order: 'time'", "order: 'line'"];
    if (valid === 'unknown' || other !== !valid) {
      return { ...judgement, notes: [`${looksConcatenated}: use ${time} to order the ops by time`] };
    }
    const verdicts = `the history is ${validityName(valid)} in line order but ${validityName(other)} in time order`;
    return unknown(
      lines.history,
      `${verdicts}; ${looksConcatenated}: use ${time}, or ${line} if the lines are already in order`,
    );
  }
  if (question.workload === undefined && question.isKeyOpen && valid !== 'unknown') {
    for (const reading of otherInterpretations(lines, judge.workload, valid)) {
      const { verdict } = yield* judgeInOrder(reading.lines, question.judgeOf(reading.workload));
      if (verdict.valid === valid || (verdict.valid === 'unknown' && reading.isEquallyLikely !== true)) continue;
      return unknown(lines.history, describeAmbiguity(judge.workload, reading, [valid, verdict.valid], spelling));
    }
  }
  return { ...judgement, notes: [] };
}

const looksConcatenated =
  "each client's lines form one block and the timestamps restart in each block, as in concatenated logs";

const validityName = (valid: boolean): string => (valid ? 'valid' : 'invalid');

const unknown = (history: History, reason: string): Answer => ({
  verdict: { valid: 'unknown', reason },
  history,
  notes: [],
});
