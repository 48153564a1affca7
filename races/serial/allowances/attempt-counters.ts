/** Recognizes the places that count attempts. A request that is refused or interrupted may still count there. */

import type { Reply } from '../../../application/http/http-messages.ts';
import { isTime } from '../../../application/values/times.ts';
import { groupBy } from '../../../checkers/group-by.ts';
import type { Json } from '../../../history/value.ts';
import { differencesOf } from '../differences.ts';
import { parsed } from '../facts.ts';
import type { DataRules } from '../generated-values.ts';
import { type Change, type Effects, isWithin, placesOf, type Row } from '../outcome.ts';
import { hasSchemaOf, rateLimiters } from './libraries.ts';

interface ObservedRequest extends Effects {
  readonly reply: Reply;
}

function hasRisenByOne(before: Json | undefined, after: Json | undefined): boolean {
  return (typeof after === 'string' || typeof after === 'number') && Number(after) === Number(before ?? 0) + 1;
}

/** A sliding window keeps the time of each attempt as a score. */
function isEntryOfWindow({ before, after }: Change, { context }: Effects): boolean {
  const timeMs = 1000 * Number(String(after?.value).slice(0, 10));
  return (
    before === undefined && after?.field !== undefined && timeMs > context.startMs - 1000 && timeMs <= context.endMs
  );
}

/** Merges the fields of a hash, or returns those of a key's JSON. */
function fieldsOf(rows: readonly (Row | undefined)[]): Row {
  const values = rows.map((row) => parsed(row?.value ?? null));
  return Object.assign({}, ...values.filter((value) => typeof value === 'object'));
}

/** A fixed window may store its start or its end beside its count, but nothing else. */
function isCountWithTime(changes: readonly Change[]): boolean {
  const before = fieldsOf(changes.map((change) => change.before));
  const fields = Object.entries(fieldsOf(changes.map((change) => change.after)));
  const [count, ...others] = fields.filter(([, value]) => !isTime(value));
  return fields.length > 1 && count !== undefined && others.length === 0 && hasRisenByOne(before[count[0]], count[1]);
}

function countersIn(table: string, changes: readonly Change[], request: ObservedRequest): readonly string[] {
  if (changes.some((change) => hasSchemaOf(rateLimiters, change))) return [table];
  const expiring = changes.filter(({ expires }) => expires);
  const counts = (change: Change): boolean =>
    hasRisenByOne(change.before?.value, change.after?.value) || isEntryOfWindow(change, request);
  if (expiring.some(counts) || isCountWithTime(expiring)) return [table];
  if (request.reply.kind !== 'refused') return [];
  return changes.flatMap(({ before = {}, after = {}, expires }) => {
    // An expiring quota may count down.
    const hasCounted = (column: string): boolean =>
      hasRisenByOne(before[column], after[column]) ||
      (expires === true && column in after && hasRisenByOne(after[column], before[column]));
    return Object.keys(before)
      .filter(hasCounted)
      .map((column) => (expires ? table : `${table}.${column}`));
  });
}

/** Returns the tables of limiters, the counters that expire, and the places that count a refused request. */
export function attemptCountersOf(requests: readonly ObservedRequest[]): readonly string[] {
  const places = requests.flatMap((request) =>
    [...groupBy(request.changes, ({ table }) => table)].flatMap(([table, changes]) =>
      countersIn(table, changes, request),
    ),
  );
  return [...new Set(places)];
}

/** Returns the counters that may limit some other work. A count that is the only effect of its requests is their purpose. */
export function countersBesideWork(
  counters: readonly string[],
  requests: readonly ObservedRequest[],
): readonly string[] {
  return counters.filter((counter) => {
    const counts = ({ table }: Change): boolean => isWithin(counter, table);
    return requests.some(
      ({ changes, reply }) => changes.some(counts) && (reply.kind === 'refused' || !changes.every(counts)),
    );
  });
}

interface CountingRuns {
  /** A run in which one of two requests has failed. */
  readonly run: Effects;
  /** The serial runs of both requests, and of fewer. */
  readonly both: Effects;
  readonly fewer: Effects;
}

/**
 * Returns the counters that have counted exactly both requests. A key that only marks a request as done, such as an
 * idempotency key, is the same after one request as after two.
 */
export function countersOfBoth(
  counters: readonly string[],
  { run, both, fewer }: CountingRuns,
  rules: DataRules,
): readonly string[] {
  function differingIn(one: Effects, other: Effects): readonly string[] {
    const places = placesOf(differencesOf(one, other, rules));
    return counters.filter((counter) => places.some((place) => isWithin(place, counter)));
  }
  const wrong = differingIn(run, both);
  return differingIn(both, fewer).filter((counter) => !wrong.includes(counter));
}
