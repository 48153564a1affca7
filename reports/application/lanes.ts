/** Arranges the steps of an application for the lane viewer. */

import { startOf } from '../../application/causes/statements.ts';
import { isSql, shortRequest } from '../../application/sql/short-sql.ts';
import { boundStatementOf } from '../../application/sql/sql-parameters.ts';
import { getOrInsert } from '../../checkers/group-by.ts';
import { type ApplicationStep, type Cause, letterOf } from '../../harness/explanations/application-trace.ts';
import { displayMs } from '../../history/display.ts';
import { locationsIn } from '../explain/source-excerpts.ts';
import type { Excerpts, LaneStep, LaneTrace } from '../html/lane-trace.ts';
import { isFault, unfoldedSteps } from './folding.ts';
import { transactionsIn } from './transactions.ts';

const summaryLength = 70;
/** Shortening is slow, so later folded statements keep their placeholders and share a summary. */
const filledSummariesMax = 1000;

export interface ExplainedSteps {
  /** The title of each request's lane. */
  readonly titles: readonly string[];
  /** Describes the lane of a node's remaining steps. */
  readonly otherWork?: string;
  readonly steps: readonly ApplicationStep[];
  readonly cause: Cause | undefined;
  /** Selects the statements that are shown at first if there is no cause. */
  isNotable(step: ApplicationStep): boolean;
}

export const titlesOf = (requests: readonly string[]): readonly string[] =>
  requests.map((name, index) => `Request ${index + 1}: ${name}`);

export function laneTraceOf(
  { titles, steps, cause, isNotable, otherWork = 'no known request' }: ExplainedSteps,
  excerpts: Excerpts,
): LaneTrace {
  const lanes = [...titles];
  const otherLanes = new Map<string, number>();
  const laneOf = (step: ApplicationStep): number => {
    const { request = titles.length, kind, node } = step;
    if (request < titles.length) return request;
    const title = isFault(step) && kind !== 'hold' && kind !== 'release' ? 'Faults' : `${node}, ${otherWork}`;
    return getOrInsert(otherLanes, title, () => lanes.push(title) - 1);
  };
  const transactions = transactionsIn(steps);
  const unfolded = unfoldedSteps(steps, transactions, cause, isNotable);
  const letters = new Map(cause?.steps.map(({ index }, position) => [index, letterOf(position)]));
  const summaries = new Map<string, string>();
  const summaryOf = (text: string): string => getOrInsert(summaries, text, () => shortRequest(text, summaryLength));
  const laneSteps = steps.map((step, index): LaneStep => {
    const content = contentOf(step);
    const isFolded = !unfolded.has(index);
    const { text } = isFolded && summaries.size >= filledSummariesMax ? content : step;
    const ofCause = step.kind === 'statement' ? cause?.steps.find((each) => each.index === index) : undefined;
    return {
      ...content,
      lane: laneOf(step),
      label: labelOf(step, letters.get(index)),
      // The statement itself follows its release.
      summary: step.kind === 'release' ? '' : (ofCause?.text ?? summaryOf(text)),
      result: ofCause?.result,
      lockWait: step.waitedForLock && { to: lastStepBeforeResponse(steps, index) },
      isCause: letters.has(index),
      isFolded,
    };
  });
  const locations = new Set(locationsIn(steps));
  return {
    lanes,
    steps: laneSteps,
    bands: transactions.map((range) => ({ ...range, lane: laneSteps[range.from]!.lane })),
    arrows: cause?.conflicts ?? [],
    excerpts: Object.fromEntries(Object.entries(excerpts).filter(([location]) => locations.has(location))),
  };
}

function labelOf({ kind, waitedForLock, isResponse, note }: ApplicationStep, letter?: string): string | undefined {
  const words = [
    letter && `(${letter})`,
    kind !== 'statement' && kind,
    isResponse && 'of the response',
    waitedForLock && 'waits for a lock',
    note && `[${note}]`,
  ];
  return words.filter(Boolean).join(' ') || undefined;
}

function lastStepBeforeResponse(steps: readonly ApplicationStep[], index: number): number | undefined {
  const { respondedMs } = steps[index]!;
  if (respondedMs === undefined) return undefined;
  let last = index;
  while (last + 1 < steps.length && steps[last + 1]!.atMs <= respondedMs) last++;
  return last;
}

function kindOf(step: ApplicationStep): LaneStep['kind'] {
  if (isFault(step)) return 'fault';
  return step.kind === 'statement' || step.kind === 'log' ? step.kind : 'message';
}

function contentOf(step: ApplicationStep): Omit<LaneStep, 'lane' | 'summary' | 'isFolded'> {
  const { atMs, text, response, respondedMs, rows, source, frames, node, to, connection, reads, writes } = step;
  const { sql = text, literals = [] } = isSql(text) ? boundStatementOf(text) : {};
  const facts = {
    node,
    receiver: to,
    connection,
    'answered after':
      respondedMs === undefined || respondedMs < startOf(step) ? undefined : displayMs(respondedMs - startOf(step)),
    reads: reads?.join(', '),
    writes: writes?.join(', '),
  };
  return {
    kind: kindOf(step),
    atMs,
    ...(literals.length > 0 ? { text: sql.trimEnd(), parameters: literals } : { text }),
    response,
    rows,
    source,
    frames,
    facts: Object.entries(facts).flatMap(([name, value = '']) =>
      value === '' ? [] : [[name, String(value)] as const],
    ),
  };
}
