/** A total of random amounts cannot be compared between runs, but it can be compared with the amounts of its own run. */

import { groupBy } from '../../checkers/group-by.ts';
import { leavesOf } from './facts.ts';
import type { Balance, DataRules } from './generated-values.ts';
import type { Change, Effects, TableDifference } from './outcome.ts';
import { isNumber } from './templates.ts';

/** Returns the numbers that a run has added at each path. */
function amountsOf(run: Effects, rules: DataRules): (path: string) => readonly number[] {
  const leaves = leavesOf(run, rules).filter(({ value, isFormer }) => !isFormer && isNumber(value));
  const byPath = groupBy(leaves, ({ path }) => path);
  return (path) => byPath.get(path)?.map(({ value }) => Number(value)) ?? [];
}

/** Returns undefined unless exactly one row has changed. */
function rowOf({ changes }: Effects, { table }: Balance): Change | undefined {
  const rows = changes.filter((change) => change.table === table && change.after !== undefined);
  return rows.length === 1 ? rows[0] : undefined;
}

const expectedTotal = ({ before }: Change, { column, sign }: Balance, amounts: readonly number[]): number =>
  amounts.reduce((total, amount) => total + sign * amount, Number(before?.[column] ?? 0));

const areClose = (a: number, b: number): boolean => Math.abs(a - b) <= 1e-9 + 1e-15 * Math.abs(a);

/** Returns the columns that have changed by the sum of several random numbers in both runs. */
export function balancesOf(runs: readonly [Effects, Effects], rules: DataRules): readonly Balance[] {
  const paths = [...rules.generated].flatMap(([path, { hasNumbers }]) => (hasNumbers ? path : []));
  if (paths.length < 2) return [];
  const amounts = runs.map((run) => amountsOf(run, rules));
  const holds = (balance: Balance): boolean =>
    runs.every((run, index) => {
      const [row, parts] = [rowOf(run, balance), amounts[index]!(balance.amounts)];
      return (
        row && parts.length > 1 && areClose(expectedTotal(row, balance, parts), Number(row.after?.[balance.column]))
      );
    });
  return paths.flatMap((total) => {
    const dot = total.lastIndexOf('.');
    const place = { table: total.slice(0, dot), column: total.slice(dot + 1) };
    return paths.flatMap((path) => [1, -1].map((sign) => ({ ...place, amounts: path, sign }))).find(holds) ?? [];
  });
}

/** Returns each wrong total, with the value that the run's own amounts give in place of the serial one. */
export function imbalancesOf(run: Effects, rules: DataRules): readonly TableDifference[] {
  return rules.balances.flatMap((balance) => {
    const { table, column } = balance;
    const row = rowOf(run, balance);
    if (row?.after === undefined) return [];
    const expected = expectedTotal(row, balance, amountsOf(run, rules)(balance.amounts));
    if (areClose(expected, Number(row.after[column]))) return [];
    const serial = { ...row.after, [column]: Number(expected.toPrecision(15)) };
    const difference = { columns: [column], fields: [[column]], before: row.before ?? null, actual: row.after, serial };
    const count = row.before === undefined ? 1 : 0;
    return { table, inserted: { actual: count, serial: count }, rows: [difference] };
  });
}
