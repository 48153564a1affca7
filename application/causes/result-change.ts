/** Compares the results of one statement in two runs, and describes results by the part that matters. */

import type { ApplicationStep } from '../../harness/explanations/application-trace.ts';
import { shortened } from '../../harness/recording/program-steps.ts';
import { displayList, plural, truncate } from '../../history/display.ts';
import { msOfTime } from '../values/times.ts';
import { hasFailed, isCommit, ranked } from './statements.ts';
import { shownCell } from './step-details.ts';

const shown = { columnsMax: 2, valueLengthMax: 24, responseLengthMax: 48, errorLengthMax: 110 };

const time = /^\d{4}-\d\d-\d\d[T ]\d\d:|^1\d{9}(?:\d{3})?$/;

export interface ResultChange {
  /** The columns that differ in the first row that differs. Times count only if nothing else does. */
  readonly columns: readonly string[];
  readonly row: number;
  /** Whether the delay alone could account for the change. */
  readonly followsClock?: boolean;
  /** A phrase for the other run's result, such as `balance=1`. */
  readonly text: string;
}

/** An ORM puts the path of its joins before the name of a column. */
const shortName = (column: string): string => column.replace(/^.*__/, '');

/** Whether the name of a result's column may be an alias of this column of a table. */
export const isAliasOf = (alias: string, column: string): boolean =>
  alias === column || [...'_.!'].some((separator) => alias.endsWith(separator + column));

function cellsOf({ rows }: ApplicationStep, { columns, row }: Omit<ResultChange, 'text'>): readonly string[] {
  return columns.slice(0, shown.columnsMax).flatMap((column) => {
    const value = rows?.values[row]?.[rows.columns.indexOf(column)];
    return value === undefined
      ? []
      : `${shortName(column)}=${truncate(shownCell(column, value) || "''", shown.valueLengthMax)}`;
  });
}

/** Returns undefined if the response says only that all went well. */
export function describeResult(step: ApplicationStep, change?: ResultChange): string | undefined {
  const { response, rows } = step;
  const cells = change === undefined ? [] : cellsOf(step, change);
  if (response === undefined || (isCommit(step) && response === 'COMMIT')) return undefined;
  if (cells.length > 0) return cells.join(', ');
  if (rows !== undefined && response.length > shown.responseLengthMax) return plural(rows.count, 'row');
  return shortened(response, hasFailed(step) ? shown.errorLengthMax : shown.responseLengthMax);
}

/** An id or a time from another run would contradict those that are shown. */
const withoutGeneratedValue = (cell: string): string => cell.replace(/^(.*?)=(?=.*\d).{8,}$/s, 'another $1');

/** Returns undefined if the results are the same, or if one is missing. The preferred columns come first. */
export function changeBetween(
  first: ApplicationStep,
  other: ApplicationStep,
  preferred: readonly (string | undefined)[] = [],
): ResultChange | undefined {
  const [before, after] = [first.rows, other.rows];
  if (first.response === undefined || other.response === undefined) return undefined;
  if (before === undefined || before.count !== after?.count) {
    const text = after === undefined ? (describeResult(other) ?? other.response) : plural(after.count, 'row');
    return first.response === other.response && before?.count === after?.count
      ? undefined
      : { columns: [], row: 0, text };
  }
  const delayMs = delayBetween(first, other);
  // A column such as updated_at changes with every write, so other columns explain more.
  const isAnyTime: AreAlike = (a, b) => time.test(a) || time.test(b);
  const isSameClock: AreAlike = (a, b) => isShiftedTime(a, b, delayMs);
  for (const isIgnored of [isAnyTime, isSameClock, undefined]) {
    for (const [row, values] of before.values.entries()) {
      const others = after.values[row] ?? [];
      const differing = before.columns.filter(
        (_, i) => values[i] !== others[i] && !isIgnored?.(values[i]!, others[i] ?? ''),
      );
      if (differing.length === 0) continue;
      const columns = ranked(differing, (column) => Number(preferred.includes(column)));
      const text = displayList(cellsOf(other, { columns, row }).map(withoutGeneratedValue));
      return { columns, row, followsClock: isIgnored === undefined, text };
    }
  }
  return undefined;
}

type AreAlike = (one: string, other: string) => boolean;

/** Returns how much later or earlier a statement was executed in another run. */
export const delayBetween = (a: ApplicationStep, b: ApplicationStep): number =>
  Math.abs((a.respondedMs ?? a.atMs) - (b.respondedMs ?? b.atMs));

/** Either time may have been rounded to a second. */
const roundingMs = 2000;

/** Whether two values are times that differ by no more than an experiment's delay, as two readings of a clock would. */
export const isShiftedTime = (one: string, other: string, delayMs: number): boolean =>
  time.test(one) && time.test(other) && Math.abs(msOfTime(one, 0) - msOfTime(other, 0)) <= delayMs + roundingMs;
