/** Judges a history with two possible meanings; see readings.ts. */
import type { TimeOrder } from '../history/by-time.ts';
import type { Effort, Judge } from './judge.ts';
import { type Judgement, judgeHistory } from './judge-history.ts';
import { askWhich, byTimeIfConcatenated, otherReadings } from './readings.ts';

export interface Question {
  /** The workload was inferred from the ops, not given. */
  readonly isWorkloadOpen: boolean;
  /** The caller did not say what orders the ops. */
  readonly isOrderOpen: boolean;
  readonly judgeOf: (workload: string) => Judge;
}

export interface Answer extends Judgement {
  /** What a reader of the verdict should know, in sentences. */
  readonly notes: readonly string[];
}

/**
 * As judgeHistory. Where other readings give another verdict, it is unknown, and the reason names what would decide.
 */
export async function judgeReadings(
  lines: TimeOrder,
  judge: Judge,
  effort: Effort,
  file: string,
  question: Question,
): Promise<Answer> {
  const judgement = await judgeHistory(lines, judge, effort, file);
  const byTime = question.isOrderOpen && judge.realTime ? byTimeIfConcatenated(lines, file) : undefined;
  if (byTime !== undefined) return judgeByTime(judgement, byTime, judge, effort, file);
  const { valid } = judgement.verdict;
  if (!question.isWorkloadOpen || valid === 'unknown') return { ...judgement, notes: [] };
  for (const reading of otherReadings(lines, judge.workload, valid)) {
    const other = await judgeHistory(reading.lines, question.judgeOf(reading.workload), effort, file);
    if (other.verdict.valid !== !valid) continue;
    const reason = askWhich(judge.workload, reading, valid, 'flags');
    return { verdict: { valid: 'unknown', reason }, history: lines.history, notes: [] };
  }
  return { ...judgement, notes: [] };
}

const looksConcatenated =
  "each client's lines stand in one block, and the times begin anew with each, as in logs set one after the other";

async function judgeByTime(
  byLine: Judgement,
  lines: TimeOrder,
  judge: Judge,
  effort: Effort,
  file: string,
): Promise<Answer> {
  const byTime = await judgeHistory(lines, judge, effort, file);
  const [a, b] = [byLine.verdict.valid, byTime.verdict.valid];
  if (a === b || a === 'unknown' || b === 'unknown') {
    return { ...byLine, notes: [`${looksConcatenated}: --order time orders them by time`] };
  }
  const word = (valid: boolean): string => (valid ? 'valid' : 'invalid');
  const reason = `by its lines it is ${word(a)}, by its times ${word(b)}; ${looksConcatenated}: give --order time, or --order line if the lines are in order`;
  return { verdict: { valid: 'unknown', reason }, history: byLine.history, notes: [] };
}
