/** Compares the results of one statement in two runs, and describes results by the part that matters. */

import { displayList, plural, truncate } from '../../history/display.ts';
import { shortened } from '../recording/program-steps.ts';
import type { ApplicationStep } from './application-trace.ts';
import { hasFailed, isCommit, ranked } from './statements.ts';
import { shownCell } from './step-details.ts';

const shown = { columnsMax: 2, valueLengthMax: 24, responseLengthMax: 48, errorLengthMax: 110 };

const time = /^\d{4}-\d\d-\d\d[T ]\d\d:|^1\d{9}(?:\d{3})?$/;

export interface ResultChange {
  /** The columns that differ in the first row that differs. Times count only if nothing else does. */
  readonly columns: readonly string[];
  readonly row: number;
  readonly hasOnlyTimes?: boolean;
  /** A phrase for the other run's result, such as `balance=1`. */
  readonly text: string;
}

/** An ORM puts the path of its joins before the name of a column. */
const shortName = (column: string): string => column.replace(/^.*__/, '');

/** Whether the name of a result's column may be an alias of this column of a table. */
export const isAliasOf = (alias: string, column: string): boolean =>
  alias === column || alias.endsWith(`_${column}`) || alias.endsWith(`.${column}`);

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
  for (const ignoresTimes of [true, false]) {
    for (const [row, values] of before.values.entries()) {
      const hasTime = (i: number): boolean => isTime(values[i]!) || isTime(after.values[row]?.[i] ?? '');
      const differing = before.columns.filter(
        (_, i) => values[i] !== after.values[row]?.[i] && !(ignoresTimes && hasTime(i)),
      );
      const columns = ranked(differing, (column) => Number(preferred.includes(column)));
      if (columns.length > 0)
        return {
          columns,
          row,
          hasOnlyTimes: !ignoresTimes,
          text: displayList(cellsOf(other, { columns, row }).map(withoutGeneratedValue)),
        };
    }
  }
  return undefined;
}

export const isTime = (value: string): boolean => time.test(value);
