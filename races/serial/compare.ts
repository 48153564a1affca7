/**
 * Checks an outcome against the application's own serial behaviour, as Line-Up does (Burckhardt et al., PLDI 2010): whatever
 * concurrent requests do must equal what they do in some order.
 */

import type { Reply } from '../../application/http/http-messages.ts';
import { imbalancesOf } from './balances.ts';
import { differencesOf } from './differences.ts';
import { type DataRules, matcherOf } from './generated-values.ts';
import { type Effects, type Outcome, placesOf, type RaceKind, replyTable, type TableDifference } from './outcome.ts';
import { withRecentResults } from './recent-results.ts';

export interface Anomaly {
  readonly kind: RaceKind;
  /** The most similar serial outcome. */
  readonly nearest: Outcome;
  /** Empty if only the kinds of the replies differ. */
  readonly differences: readonly TableDifference[];
  /** The places that differ from the outcome with the most similar data, if that is not `nearest`. */
  readonly closestPlaces?: readonly string[];
}

/** Returns the changes with a row for each successful reply, so that its ids are renamed together with those in the data. */
export const withReplies = withRecentResults(({ changes, replies, context }: Outcome): Effects => {
  const rows = replies.flatMap((reply, request) => {
    if (reply?.kind !== 'ok') return [];
    const { status = null, body = null, location = null } = reply;
    return { table: replyTable, before: { request }, after: { request, status, body, location } };
  });
  return { changes: [...changes, ...rows], context };
});

/** Amounts in the replies count only if every request has succeeded. */
function wrongTotalsOf(actual: Outcome, rules: DataRules): readonly TableDifference[] {
  const isIgnored = matcherOf(rules.ignored);
  const hasAllReplies = actual.replies.every((reply) => reply?.kind === 'ok');
  const balances = rules.balances.filter(
    ({ table, column, amounts }) =>
      !isIgnored(table) && !isIgnored(`${table}.${column}`) && (hasAllReplies || !amounts.startsWith(replyTable)),
  );
  return imbalancesOf(withReplies(actual), { ...rules, ignored: [], balances });
}

const sizeOf = ({ differences }: Omit<Anomaly, 'kind'>): number =>
  differences.flatMap(({ rows }) => rows).reduce((size, { columns }) => size + 1 + columns.length / 100, 0);

/** A tie goes to the earlier outcome. */
const mostSimilar = (kind: RaceKind, candidates: readonly Omit<Anomaly, 'kind'>[]): Anomaly => ({
  kind,
  ...candidates.reduce((best, each) => (sizeOf(each) < sizeOf(best) ? each : best)),
});

const hasError = ({ replies }: Outcome): boolean => replies.some((reply) => reply?.kind === 'error');

/** Whether the same requests have succeeded. A server error leaves that open. */
const hasSameSuccesses = (actual: Outcome, serial: Outcome): boolean =>
  actual.replies.every(
    (reply, index) => reply?.kind === 'error' || (reply?.kind === 'ok') === (serial.replies[index]?.kind === 'ok'),
  );

/** A timeout, a conflict, a failed precondition, a lock, a request that came too early, and a rate limit. */
export const retryStatuses: readonly number[] = [408, 409, 412, 423, 425, 429];

/** The status of a refusal in a body, as in GraphQL, does not say whether the client should retry. */
const mayAskForRetry = ({ status = 0 }: Reply): boolean => status < 400 || retryStatuses.includes(status);

/** Returns the serial outcomes that leave out none of a run's requests. */
const completeOf = (actual: Outcome, serial: readonly Outcome[]): readonly Outcome[] =>
  serial.filter(({ replies }) => actual.replies.every((reply, index) => reply === null || replies[index] !== null));

/** Whether no serial order of all requests refuses those that a run has refused, apart from the `excused` ones. */
function hasNewRefusal(actual: Outcome, serial: readonly Outcome[], isExcused: (reply: Reply) => boolean): boolean {
  const refusesToo = ({ replies }: Outcome): boolean =>
    actual.replies.every((reply, i) => reply?.kind !== 'refused' || isExcused(reply) || replies[i]?.kind !== 'ok');
  return !hasError(actual) && !completeOf(actual, serial).some(refusesToo);
}

/** Returns the indexes of the requests that only the race has refused, and that may be asked to retry. */
export const retryRequestsIn = (actual: Outcome, serial: readonly Outcome[]): readonly number[] =>
  hasNewRefusal(actual, serial, () => false)
    ? actual.replies.flatMap((reply, index) => (reply?.kind === 'refused' && mayAskForRetry(reply) ? index : []))
    : [];

/**
 * Checks concurrent requests. A request that failed may have had no effect, so `serial` may include outcomes that leave
 * requests out. It must have at least one that does not. A refusal that none of those has is still a difference in the replies.
 */
export function checkConcurrent(actual: Outcome, serial: readonly Outcome[], rules: DataRules): Anomaly | undefined {
  const nothing: Outcome = { context: actual.context, replies: actual.replies.map(() => null), changes: [] };
  const compared = [...serial, nothing]
    .filter(({ replies }) => actual.replies.every((reply, index) => reply?.kind !== 'ok' || replies[index]))
    .map((nearest) => ({ nearest, differences: differencesOf(actual, nearest, rules) }));
  const sameData = compared.filter(({ differences }) => differences.length === 0);
  if (sameData.length === 0) {
    // Beside a run in which a refused request succeeds, its missing effects would look like the difference.
    const fitting = compared.filter(({ nearest }) =>
      actual.replies.every((reply, index) => reply?.kind !== 'refused' || nearest.replies[index]?.kind !== 'ok'),
    );
    const closest = mostSimilar('state', compared);
    return fitting.length === 0
      ? closest
      : { ...mostSimilar('state', fitting), closestPlaces: placesOf(closest.differences) };
  }
  const wrongTotals = wrongTotalsOf(actual, rules);
  if (wrongTotals.length > 0) return { kind: 'state', nearest: sameData[0]!.nearest, differences: wrongTotals };

  const sameSuccesses = sameData.filter(({ nearest }) => hasSameSuccesses(actual, nearest));
  if (sameSuccesses.length === 0) {
    // The replies may be those of one order, and the data that of the other.
    const sameReplies = compared.filter(
      ({ nearest }) => !nearest.replies.includes(null) && hasSameSuccesses(actual, nearest),
    );
    return mostSimilar('reply', sameReplies.length > 0 ? sameReplies : sameData);
  }
  if (hasError(actual)) return serial.some(hasError) ? undefined : mostSimilar('error', sameSuccesses);
  if (hasNewRefusal(actual, serial, mayAskForRetry))
    return { kind: 'reply', nearest: completeOf(actual, serial)[0]!, differences: [] };

  const bodies = sameSuccesses.map(({ nearest }) => {
    const differences = differencesOf(withReplies(actual), withReplies(nearest), rules);
    return { nearest, differences: differences.filter(({ table }) => table === replyTable) };
  });
  return bodies.some(({ differences }) => differences.length === 0) ? undefined : mostSimilar('reply', bodies);
}

/**
 * Checks a request that was interrupted by a crash and then retried. It may have taken effect once or twice, and `serial` has
 * those outcomes. If the retry failed, it may also have had no effect.
 */
export function checkRetried(actual: Outcome, serial: readonly Outcome[], rules: DataRules): Anomaly | undefined {
  if (actual.replies[0]?.kind !== 'ok' && differencesOf(actual, { ...actual, changes: [] }, rules).length === 0)
    return undefined;
  const compared = serial.map((nearest) => ({
    nearest,
    differences: differencesOf(actual, nearest, rules),
  }));
  const closest = mostSimilar('crash', compared);
  if (closest.differences.length === 0) {
    const differences = wrongTotalsOf(actual, rules);
    return differences.length === 0 ? undefined : { ...closest, differences };
  }
  // The caller wanted the request once, so the first outcome names the difference unless more of its rows differ.
  const once = compared[0]!;
  const isAsClose = Math.floor(sizeOf(once)) <= sizeOf(closest);
  return isAsClose ? { kind: 'crash', ...once, closestPlaces: placesOf(closest.differences) } : closest;
}

/** Checks something that ran twice against the outcomes of running it once. The second may get any reply but an error, and both may fail without effect. */
export function checkOnce(actual: Outcome, once: readonly Outcome[], rules: DataRules): Anomaly | undefined {
  const hasFailed = actual.replies.every((reply) => reply?.kind !== 'ok');
  if (hasFailed && differencesOf(actual, { ...actual, changes: [] }, rules).length === 0) return undefined;
  const closest = mostSimilar(
    'state',
    once.map((nearest) => ({ nearest, differences: differencesOf(actual, nearest, rules) })),
  );
  if (closest.differences.length > 0) return closest;
  return hasError(actual) && !once.some(hasError) ? { ...closest, kind: 'error' } : undefined;
}

/**
 * Checks a request that has repeated a call after losing its response. It may fail, or record the failure, so only further rows
 * in the `tables` of that call count.
 */
export function checkRepeated(
  actual: Outcome,
  serial: Outcome,
  rules: DataRules,
  tables: readonly string[],
): Anomaly | undefined {
  const differences = differencesOf(actual, serial, rules).filter(
    ({ table, inserted }) => tables.includes(table) && inserted.actual > inserted.serial,
  );
  return differences.length === 0 ? undefined : { kind: 'state', nearest: serial, differences };
}
