/** Guesses the purpose of data from its name. Such a guess may rank a finding, but never remove it. */

import type { TableDifference } from '../serial/outcome.ts';

/** The patterns match names in snake case. */
const inSnakeCase = (name: string): string =>
  name
    .replace(/(?<=[a-z])(?=[A-Z])|[^a-zA-Z]+/g, '_')
    .replace(/^_|_$/g, '')
    .toLowerCase();

const historyTable =
  /(?:^|_)(?:(?:audit|change)?logs?|logentry|audits?|history|histories|journals|activity|activities)(?:_|$)/;

const sessionTable = /^(?:(?:django|flask|spring|http|user)_)?sessions?$/;

const bookkeepingTables = [
  /rate_?limit|limiter|throttl|rack_attack|(?:^|_)(?:rlflx|(?:token|leaky)_?bucket|(?:login|auth|access)_?attempts?)(?:_|$)/,
  /(?:^|_)(?:job|task|cron|worker|scheduler?)s?_?(?:runs?|executions?|attempts|locks?|leases?)$/,
  /hooks?_?(?:attempts|deliveries|calls|events?)$/,
  /^(?:locks|jobs|queue|outbox|inbox)$/,
];

const bookkeepingColumns = [
  /^(?:\w+_)?(?:attempts?|tries|retries)(?:_(?:count|made|left))?$/,
  /^(?:retry|try|receive|delivery|fail|failure|error)_count$/,
  /^(?:leased?|lock|locked|claim|claimed|heartbeat|worker|fence|fencing)_(?:at|by|until|id|name|owner|token|expires(?:_at)?)$/,
  /^(?:lease|heartbeat|worker|fence|last_error|(?:run|retry|visible|started|next_attempt)_(?:at|after))$/,
];

const matchesAny = (patterns: readonly RegExp[], name: string): boolean =>
  patterns.some((pattern) => pattern.test(inSnakeCase(name)));

export const isNamedLikeHistory = (table: string): boolean => matchesAny([historyTable], table);

export const isNamedLikeSessions = (table: string): boolean => matchesAny([sessionTable], table);

/** A missing row is more likely lost work. */
export function isNamedLikeBookkeeping({ table, inserted, rows }: TableDifference): boolean {
  if (inserted.actual < inserted.serial) return false;
  const hasOnlySuchColumns = rows.every(
    ({ columns }) => columns.length > 0 && columns.every((column) => matchesAny(bookkeepingColumns, column)),
  );
  return matchesAny(bookkeepingTables, table) || (rows.length > 0 && hasOnlySuchColumns);
}
