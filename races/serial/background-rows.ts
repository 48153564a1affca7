/** Identifies the rows that an application changes without a request, as narrowly as two recordings allow. */

import { groupBy } from '../../checkers/group-by.ts';
import type { Change } from './outcome.ts';

export interface BackgroundRows {
  readonly table: string;
  /** The columns that are updated. Absent if the rows are inserted or deleted. */
  readonly columns?: readonly string[];
  /** The primary keys of the rows, if they are the same in every run. */
  readonly keys?: ReadonlySet<string>;
  /** Whether new rows count in addition to `keys`, because one of those rows was inserted by the test. */
  readonly includesNew?: boolean;
  /** Values such as `kind="tick"`, which all of the rows have and no row of a request has. */
  readonly cells?: readonly string[];
}

export const isEveryRow = ({ keys, cells }: BackgroundRows): boolean => keys === undefined && cells === undefined;

const cellsOf = ({ before, after }: Change): readonly string[] =>
  Object.entries(before ?? after ?? {}).map(([column, value]) => `${column}=${JSON.stringify(value)}`);

export function includesRow(rows: BackgroundRows, change: Change): boolean {
  const { table, keys, includesNew = false, cells } = rows;
  if (table !== change.table) return false;
  if (keys !== undefined) return keys.has(change.key ?? '') || (includesNew && change.before === undefined);
  return cells === undefined || cellsOf(change).some((cell) => cells.includes(cell));
}

const isUpdate = ({ before, after }: Change): boolean => before !== undefined && after !== undefined;

const columnsOf = ({ before = {}, after = {} }: Change): readonly string[] =>
  Object.keys(after).filter((column) => JSON.stringify(before[column]) !== JSON.stringify(after[column]));

const keysOf = (changes: readonly Change[]): ReadonlySet<string> => new Set(changes.flatMap(({ key }) => key ?? []));

function distinguishingCells(idle: readonly Change[], ofRequests: readonly Change[]): Pick<BackgroundRows, 'cells'> {
  const ofOthers = new Set(ofRequests.flatMap(cellsOf));
  // A counter is the same in two recordings, so a number must occur more often.
  const isLasting = (cell: string): boolean => idle.length > 2 || !/="?-?[\d.]+"?$/.test(cell);
  const cells = [...groupBy(idle.flatMap(cellsOf), (cell) => cell)].flatMap(([cell, { length }]) =>
    length === idle.length && !ofOthers.has(cell) && isLasting(cell) ? cell : [],
  );
  return cells.length > 0 ? { cells } : {};
}

function selectionOf(
  some: readonly Change[],
  others: readonly Change[],
  ofRequests: readonly Change[],
): Omit<BackgroundRows, 'table'> {
  if (ofRequests.length === 0 || some.length === 0 || others.length === 0) return {};
  const keys = keysOf([...some, ...others]);
  if (!some.every(isUpdate) || keys.size !== some.length || keys.size !== others.length)
    return distinguishingCells([...some, ...others], ofRequests);
  return { keys, includesNew: ofRequests.some(({ before, key = '' }) => before === undefined && keys.has(key)) };
}

/**
 * @param idle The changes of the idle application in two runs with different seeds.
 * @param ofRequests The changes that the test's requests have made.
 */
export function backgroundRowsOf(
  idle: readonly [readonly Change[], readonly Change[]],
  ofRequests: readonly Change[],
): readonly BackgroundRows[] {
  const ofFirstRun = new Set(idle[0]);
  const byTable = groupBy(ofRequests, ({ table }) => table);
  const changed = idle.flat().filter((change) => !isUpdate(change) || columnsOf(change).length > 0);
  const groups = groupBy(changed, ({ table, before, after }) => `${table} ${!before} ${!after}`);
  return [...groups.values()].map((changes) => {
    const { table } = changes[0]!;
    const some = changes.filter((change) => ofFirstRun.has(change));
    return {
      table,
      ...(changes.every(isUpdate) && { columns: [...new Set(changes.flatMap(columnsOf))].sort() }),
      ...selectionOf(some, changes.slice(some.length), byTable.get(table) ?? []),
    };
  });
}

/** Returns `TABLE`, or `TABLE.COLUMN` for each updated column. */
export const placesOfRows = ({ table, columns }: BackgroundRows): readonly string[] =>
  columns?.map((column) => `${table}.${column}`) ?? [table];
