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

/** The key of an item may contain generated values, which differ between the runs. */
const keyOf = ({ change, after }: Fact): unknown => (change.isItem ? after?.get('key')?.text : change.after?.key);

/** A key that expires may be missing as a whole, unless its table is in `keptKeys`. It may not be stale, or lack some of its items. */
export function withoutExpired(
  actual: readonly Fact[],
  serial: readonly Fact[],
  briefTables: ReadonlySet<string>,
  keptKeys: readonly string[],
): readonly [readonly Fact[], readonly Fact[]] {
  const lasts = ({ change }: Fact): boolean => !change.expires || !briefTables.has(change.table);
  const onlyIn = (some: readonly Fact[], others: readonly Fact[]): readonly Fact[] =>
    without(some, others, ({ text }) => text).filter(
      ({ change }) => change.expires && !keptKeys.includes(change.table),
    );
  const evicted = onlyIn(actual, serial).filter(({ after, change }) => after === undefined && !change.isItem);
  const evictedRows = new Set(evicted.map(originOf));
  const presentKeys = new Set(actual.filter(({ change }) => change.expires && change.after).map(keyOf));
  const missing = onlyIn(serial, actual).filter((fact) =>
    fact.before === undefined
      ? !presentKeys.has(keyOf(fact))
      : fact.after !== undefined && evictedRows.has(originOf(fact)),
  );
  const explained = new Set([...evicted, ...missing]);
  const counts = (fact: Fact): boolean => lasts(fact) && !explained.has(fact);
  return [actual.filter(counts), serial.filter(counts)];
}
