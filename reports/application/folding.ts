/** Chooses the steps that a report shows at first. */

import { groupBy } from '../../checkers/group-by.ts';
import type { ApplicationStep, Cause } from '../../harness/explanations/application-trace.ts';
import type { StepRange } from '../html/lane-trace.ts';
import { connectionOf } from './transactions.ts';

/** A trace of up to this many steps is shown whole, except for the background work of nodes that did nothing notable. */
const shortTraceMax = 24;
/** A longer one shows at most this many statements of each request, apart from those of the cause. */
const notableStepsMax = 8;
/** Without a cause, this many requests are shown at each end of the trace. */
const requestsAtEachEnd = 8;

export const isFault = ({ kind }: ApplicationStep): boolean =>
  ['hold', 'release', 'crash', 'restart', 'fault'].includes(kind);

/** Errors of commands without data do not count, because Redis clients probe for features that way. */
const hasFailed = ({ response = '', reads = [], writes = [] }: ApplicationStep): boolean =>
  response.startsWith('error:') && reads.length + writes.length > 0;

/** Returns the indexes of the faults, of the cause, and of its requests, transactions, lock waits, and errors. */
export function unfoldedSteps(
  steps: readonly ApplicationStep[],
  transactions: readonly StepRange[],
  cause: Cause | undefined,
  isNotable: (step: ApplicationStep) => boolean,
): ReadonlySet<number> {
  const indexesOf = (matches: (step: ApplicationStep) => unknown): readonly number[] =>
    steps.flatMap((step, index) => (matches(step) ? index : []));
  const causes = [
    ...(cause?.steps.flatMap(({ index }) => index ?? []) ?? []),
    ...(cause?.conflicts.flatMap(({ from, to }) => [from, to]) ?? []),
  ];
  const ofCause = causes.map((index) => steps[index]!).filter((step) => !isFault(step));
  const requests = shownRequests(steps, ofCause);
  const notable = indexesOf(
    (step) =>
      requests.has(step.request) &&
      (step.waitedForLock || step.note || hasFailed(step) || (ofCause.length === 0 && isNotable(step))),
  );
  const byRequest = [...groupBy(notable, (index) => steps[index]!.request).values()];
  const statements = [...causes, ...byRequest.flatMap((all) => all.slice(0, notableStepsMax))];
  if (steps.length <= shortTraceMax) {
    const isInvolved = (step: ApplicationStep, index: number): boolean =>
      step.request !== undefined || step.kind !== 'statement' || statements.includes(index);
    const nodes = new Set(steps.filter(isInvolved).map(({ node }) => node));
    return new Set(indexesOf(({ node }) => nodes.size === 0 || nodes.has(node)));
  }
  const around = transactions.filter(({ from, to }) =>
    statements.some(
      (index) => from <= index && index <= to && connectionOf(steps[index]!) === connectionOf(steps[from]!),
    ),
  );
  return new Set([
    ...statements,
    ...around.flatMap(({ from, to }) => [from, to]),
    ...indexesOf(isFault),
    ...indexesOf(({ kind, request }) => (kind === 'request' || kind === 'reply') && requests.has(request)),
  ]);
}

/** Undefined stands for the steps without a known request. */
function shownRequests(
  steps: readonly ApplicationStep[],
  ofCause: readonly ApplicationStep[],
): ReadonlySet<number | undefined> {
  const all = [...new Set(steps.flatMap(({ request }) => request ?? []))];
  const involved = ofCause.map(({ request }) => request);
  if (involved.some((request) => request !== undefined)) return new Set([...involved, ...(all.length <= 2 ? all : [])]);
  return new Set([undefined, ...all.slice(0, requestsAtEachEnd), ...all.slice(-requestsAtEachEnd)]);
}
