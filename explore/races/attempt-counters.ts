/** Recognizes the places that count attempts. A request that is refused or interrupted may still count there. */

import { parsed } from '../../checkers/serial/facts.ts';
import type { Change, Json } from '../../checkers/serial/outcome.ts';
import type { TestRequest } from './test-requests.ts';

/** The names that the common libraries give to their tables and keys. */
const limiterName =
  /rate[-_:]?limit|limiter|throttl|rack::attack|\brlflx|\brl:|(?:^|\s|(?:login|auth|access)[-_:]?)attempts?\b/i;

/** Another counter that falls may be a stock, even one with a name such as `stock:limited` or `credit_limit`. */
const bucketName = /(?:^|[\s:])(?:(?:token|leaky)[-_]?)?bucket(?::|$)/i;
const allowanceName = /(?:^|[\s:])(?:quota|limit)(?::|$)/i;

function hasRisenByOne(before: Json | undefined, stored: Json | undefined): boolean {
  const after = parsed(stored ?? null);
  if (after === null || typeof after === 'boolean') return false;
  if (typeof after !== 'object') return Number(after) === Number(before ?? 0) + 1;
  return Object.entries(after).some(
    ([name, value]) =>
      /count|hits|tries|attempts/i.test(name) && hasRisenByOne(Object(parsed(before ?? null))[name], value),
  );
}

/** A sliding window keeps the time of each attempt as a score. */
function isEntryOfWindow({ before, after }: Change, { context }: TestRequest): boolean {
  const timeMs = 1000 * Number(String(after?.value).slice(0, 10));
  return (
    before === undefined && after?.field !== undefined && timeMs > context.startMs - 1000 && timeMs <= context.endMs
  );
}

function countersIn(change: Change, request: TestRequest): readonly string[] {
  const { table, before, after, expires } = change;
  if (limiterName.test(table) || (expires && bucketName.test(table))) return [table];
  if (expires && allowanceName.test(table) && hasRisenByOne(after?.value, before?.value)) return [table];
  if (expires) return hasRisenByOne(before?.value, after?.value) || isEntryOfWindow(change, request) ? [table] : [];
  if (request.reply.kind !== 'refused' || before === undefined) return [];
  return Object.keys(before).flatMap((column) =>
    hasRisenByOne(before[column], after?.[column]) ? `${table}.${column}` : [],
  );
}

/** Returns the tables of limiters, the counters that expire, and the columns that count a refused request. */
export const attemptCountersOf = (requests: readonly TestRequest[]): readonly string[] => [
  ...new Set(requests.flatMap((request) => request.changes.flatMap((change) => countersIn(change, request)))),
];
