/** Removes the differences that the expiry of rows can explain. */

import { type Fact, shapeOfRow, without } from './facts.ts';
import type { Effects } from './outcome.ts';

/** Returns the tables with a row that may have expired while the requests of one of the runs were in progress. */
export function briefTablesOf(runs: readonly Effects[]): ReadonlySet<string> {
  const delayMs = Math.max(...runs.map(({ context }) => context.delayMs));
  return new Set(
    runs.flatMap(({ changes }) =>
      changes.flatMap(({ table, lifetimeMs = Infinity }) => (lifetimeMs <= delayMs ? table : [])),
    ),
  );
}

const originOf = ({ change, before }: Fact): string => change.table + shapeOfRow(before).text;

/** A key that expires may be missing as a whole, like an entry of a cache. It may not be stale, or lack some of its items. */
export function withoutExpired(
  actual: readonly Fact[],
  serial: readonly Fact[],
  briefTables: ReadonlySet<string>,
): readonly [readonly Fact[], readonly Fact[]] {
  const lasts = ({ change }: Fact): boolean => !change.expires || !briefTables.has(change.table);
  const onlyIn = (some: readonly Fact[], others: readonly Fact[]): readonly Fact[] =>
    without(some, others, ({ text }) => text).filter(({ change }) => change.expires);
  const evicted = onlyIn(actual, serial).filter(({ after }) => after === undefined);
  const evictedRows = new Set(evicted.map(originOf));
  const presentKeys = new Set(
    actual.flatMap(({ change }) => (change.expires && change.after ? [change.after.key] : [])),
  );
  const missing = onlyIn(serial, actual).filter((fact) =>
    fact.before === undefined
      ? !presentKeys.has(fact.change.after?.key)
      : fact.after !== undefined && evictedRows.has(originOf(fact)),
  );
  const explained = new Set([...evicted, ...missing]);
  const counts = (fact: Fact): boolean => lasts(fact) && !explained.has(fact);
  return [actual.filter(counts), serial.filter(counts)];
}
