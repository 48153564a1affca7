/** Describes the differences in one table in one line. */

import { withCredentialsMasked } from '../../harness/secrets/secrets.ts';
import { displayList, plural, truncate } from '../../history/display.ts';
import type { Json } from '../../history/value.ts';
import { parsed } from '../serial/facts.ts';
import type { Row, RowDifference, TableDifference } from '../serial/outcome.ts';

const shown = { columnsMax: 3, valueLengthMax: 40 };

const display = (value: Json | undefined): string => truncate(JSON.stringify(value) ?? 'absent', shown.valueLengthMax);

/** The row is masked already, but a value in Base64 may hide further credentials. */
const valueAt = (row: Row | null, path: readonly string[]): Json | undefined =>
  path.reduce((outer: Json | undefined, name) => Object(withCredentialsMasked(parsed(outer ?? null)))[name], row);

function describeColumns({ columns, fields: paths = [], actual, serial }: RowDifference, contrast: string): string {
  const fields = paths
    .map((path) => ({ path, actual: valueAt(actual, path), serial: valueAt(serial, path) }))
    .filter((field) => display(field.actual) !== display(field.serial))
    .slice(0, shown.columnsMax);
  if (fields.length === 0) return `a row differs in ${displayList(columns)}`;
  const values = displayList(fields.map((field) => `${field.path.join('.')} is ${display(field.actual)}`));
  return `${values}; ${contrast}, ${displayList(fields.map((field) => display(field.serial)))}`;
}

/** @param contrast The phrase that introduces the serial run, such as `one after the other`. */
export function describeTable({ inserted, rows }: TableDifference, contrast: string): string {
  const count = (side: 'actual' | 'serial'): number =>
    rows.filter((row) => row.before !== null && row[side] === null).length;
  const [deleted, kept] = [count('actual'), count('serial')];
  const changed = rows.find(({ columns }) => columns.length > 0);
  if (inserted.actual !== inserted.serial) {
    const added = inserted.actual === 0 ? 'no new row' : plural(inserted.actual, 'new row');
    return `${added}; ${contrast}, ${inserted.serial || 'none'}`;
  }
  if (deleted !== kept)
    return `${plural(Math.abs(deleted - kept), 'row')} ${deleted > kept ? 'fewer' : 'more'} than ${contrast}`;
  if (changed === undefined) return `other rows than ${contrast}`;
  const others = rows.length > 1 ? ` (${rows.length} rows differ)` : '';
  return describeColumns(changed, contrast) + others;
}
