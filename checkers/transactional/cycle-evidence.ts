/** Turns a cycle into evidence, with an explanation for each step. */

import { toJson, type Value } from '../../history/value.ts';
import { explainedBy } from '../explained.ts';
import type { Cycle, CycleStep } from './component-search.ts';
import type { Evidence, StepEvidence, StepKind } from './evidence.ts';
import { BY_PROCESS, BY_REALTIME, PROCESS, REALTIME, RW, WR, WW } from './graph.ts';
import type { Timeline } from './transactions.ts';

/** The explanation of one dependency. */
export interface StepReason {
  /** The clause after "because", such as `T2 read 5, which T1 appended to key 3`. */
  readonly because: string;
  readonly key: Value;
  /** The ids of other transactions that are needed to infer the dependency. */
  readonly witnesses: readonly number[];
  readonly isPredicateRead?: boolean;
}

/** Explains a WW, WR, or RW step, given the display names of its two transactions. */
export type ExplainStep = (step: CycleStep, earlier: string, later: string) => StepReason;

/** The number of steps shown at each end of a long cycle. */
const stepsShown = 50;

/** Builds the evidence for a cycle. Its transactions are named T1, T2, and so on, starting at the first step. */
export function cycleEvidence(transactions: Timeline, cycle: Cycle, explainStep: ExplainStep): Evidence {
  const { length } = cycle.steps;
  const involved = new Set(cycle.steps.map(({ from }) => from));
  const isShown = (i: number): boolean => i < stepsShown || i >= length - stepsShown;
  const steps: StepEvidence[] = [];
  const explanation: string[] = [];
  cycle.steps.forEach((step, i) => {
    const [earlier, later] = [`T${i + 1}`, `T${((i + 1) % length) + 1}`];
    const reason = (step.kind & (WW | WR | RW)) === 0 ? undefined : explainStep(step, earlier, later);
    for (const witness of reason?.witnesses ?? []) involved.add(witness);
    if (!isShown(i)) return;
    const cause =
      reason?.because ?? timeReason(transactions, step.from, step.to, (step.kind & REALTIME) === 0, earlier, later);
    const because = `${earlier} < ${later}, because ${cause}`;
    const restsOn = assumedOrderOf(step.kind);
    steps.push({
      from: transactions.invocation[step.from]!,
      to: transactions.invocation[step.to]!,
      kind: nameOf(step.kind),
      because,
      ...(restsOn === undefined ? {} : { restsOn }),
      ...(reason === undefined ? {} : { key: toJson(reason.key) }),
      ...(reason?.isPredicateRead ? { predicate: true } : {}),
    });
    explanation.push(i + 1 < length ? `${because}.` : `However, ${because}: a contradiction.`);
    if (!isShown(i + 1))
      explanation.push(
        `The cycle continues for ${length - 2 * stepsShown} more steps, to T${length - stepsShown + 1}.`,
      );
  });
  return {
    ops: steps.map(({ from }) => from),
    minimal: linesOf(transactions, involved),
    ...explainedBy(explanation),
    steps,
    length,
    shortest: cycle.shortest,
  };
}

/** Returns the history indexes of the transactions' invocations, sorted and deduplicated. */
export const linesOf = ({ invocation }: Timeline, transactions: Iterable<number>): number[] =>
  [...new Set(transactions)].map((t) => invocation[t]!).sort((a, b) => a - b);

function nameOf(kind: number): StepKind {
  if ((kind & WW) !== 0) return 'ww';
  if ((kind & WR) !== 0) return 'wr';
  if ((kind & RW) !== 0) return 'rw';
  return (kind & PROCESS) !== 0 ? 'process' : 'realtime';
}

function assumedOrderOf(kind: number): 'process' | 'realtime' | undefined {
  if ((kind & BY_REALTIME) !== 0) return 'realtime';
  return (kind & BY_PROCESS) !== 0 ? 'process' : undefined;
}

/** Formats nanoseconds as seconds, or as milliseconds below one second. */
const durationOf = (ns: number): string => (ns >= 1e9 ? `${ns / 1e9} s` : `${ns / 1e6} ms`);

/** Explains why one transaction precedes another in process order or in real time. */
export function timeReason(
  { history, process, invocation, completion }: Timeline,
  from: number,
  to: number,
  isProcessOrder: boolean,
  earlier: string,
  later: string,
): string {
  if (isProcessOrder) return `process ${process[from]} executed ${earlier} before ${later}`;
  const [returned, invoked] = [completion[from]!, invocation[to]!];
  const gapNs = history.time(invoked) - history.time(returned);
  const gapText = gapNs > 0 ? ` ${durationOf(gapNs)} before` : ' before';
  return `${earlier} completed (line ${history.line(returned)})${gapText} ${later} was invoked (line ${history.line(invoked)})`;
}
