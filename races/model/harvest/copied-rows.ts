/** Finds the rows that a request names in a copy of the data, and rows that could take their place. */

import { getOrInsert } from '../../../checkers/group-by.ts';
import { type Lookup, unquoted, withHyphens } from '../lookups.ts';
import type { DataCopy, TableCopy } from './harvest.ts';

type Row = TableCopy['rows'][number];

/** A shorter key is a smaller number. */
const byKey = ([a]: Row, [b]: Row): number => a!.length - b!.length || (a! < b! ? -1 : Number(a! > b!));

/** An update moves a row in PostgreSQL, so only a numeric key shows the order in which the rows were created. */
function normalized({ name, columns, rows }: TableCopy): TableCopy {
  const isNumbered = rows.every(([key]) => /^\d+$/.test(key ?? ''));
  return { name: unquoted(name), columns: columns.map(unquoted), rows: isNumbered ? rows.toSorted(byKey) : rows };
}

const tablesByCopy = new WeakMap<DataCopy, Map<string, TableCopy>>();

/** Returns the tables by the names that statements have. */
function tablesIn(data: DataCopy): ReadonlyMap<string, TableCopy> {
  const known = tablesByCopy.get(data);
  if (known !== undefined) return known;
  const byName = new Map<string, TableCopy>();
  for (const table of Object.values(data).flatMap(({ tables }) => tables.map(normalized)))
    getOrInsert(byName, table.name, () => table);
  tablesByCopy.set(data, byName);
  return byName;
}

export const rowCountOf = (table: string, data: DataCopy): number => tablesIn(data).get(table)?.rows.length ?? 0;

export const isSameValue = (one: string, other: string): boolean =>
  one === other || (one.length !== other.length && withHyphens(one) === withHyphens(other));

export const isSamePlace = (one: Lookup, other: Lookup): boolean =>
  one.table === other.table && one.column === other.column;

interface Cell {
  readonly rows: readonly Row[];
  readonly row: number;
  readonly column: number;
}

function cellOf(lookup: Lookup, data: DataCopy): Cell | undefined {
  const { columns = [], rows = [] } = tablesIn(data).get(lookup.table) ?? {};
  const column = columns.indexOf(lookup.column);
  const spellings: readonly unknown[] = [lookup.value, withHyphens(lookup.value)];
  const row = column < 0 ? -1 : rows.findIndex((each) => spellings.includes(each[column]));
  return row < 0 ? undefined : { rows, row, column };
}

export const findsRow = (lookup: Lookup, data: DataCopy): boolean => cellOf(lookup, data) !== undefined;

/** Returns a lookup for each table that has the value in its first column, which is usually its key. */
export const keysWith = (value: string, data: DataCopy): readonly Lookup[] =>
  [...tablesIn(data).values()]
    .map(({ name, columns: [column = ''] }) => ({ table: name, column, value }))
    .filter((lookup) => findsRow(lookup, data));

/** Takes the value from the row with the most equal cells, and among those from the one with the closest position. */
function valueOfMostSimilar({ rows, row, column }: Cell, others: readonly Row[]): string | undefined {
  let best = { score: Number.NEGATIVE_INFINITY, value: undefined as string | undefined };
  for (const [index, other] of others.entries()) {
    const equalCells = other.filter((cell, at) => cell === rows[row]![at]).length;
    const score = equalCells - Math.abs(index - row) / (rows.length + others.length);
    if (other[column] && score > best.score) best = { score, value: other[column] };
  }
  return best.value;
}

/** Returns the value that finds the most similar other row, such as a second administrator. */
export function siblingOf(lookup: Lookup, data: DataCopy): string | undefined {
  const cell = cellOf(lookup, data);
  if (cell === undefined) return undefined;
  const { rows, row, column } = cell;
  return valueOfMostSimilar(
    cell,
    rows.filter((other) => other[column] !== rows[row]![column]),
  );
}

/** Returns the value that finds the corresponding row in the data of another test. */
export function counterpartOf(lookup: Lookup, from: DataCopy, to: DataCopy): string | undefined {
  const cell = cellOf(lookup, from);
  return cell && valueOfMostSimilar(cell, tablesIn(to).get(lookup.table)?.rows ?? []);
}
