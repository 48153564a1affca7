/** Describes the differences in one table in one line. */

import { factsOf } from '../../checkers/serial/facts.ts';
import type { DataRules } from '../../checkers/serial/generated-values.ts';
import type { Json, Row, RowDifference, TableDifference } from '../../checkers/serial/outcome.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { displayList, plural, truncate } from '../../history/display.ts';

const shown = { columnsMax: 3, valueLengthMax: 40, depthMax: 6, fieldsMax: 100 };

const display = (value: Json | undefined): string => truncate(JSON.stringify(value) ?? 'absent', shown.valueLengthMax);

function objectOf(value: Json | undefined): Row | undefined {
  const parsed = typeof value === 'string' ? orUndefined(() => JSON.parse(value)) : value;
  return typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed) ? parsed : undefined;
}

interface Field {
  readonly path: readonly string[];
  readonly actual: Json | undefined;
  readonly serial: Json | undefined;
}

/** Whether the two values differ even without their generated parts. */
function differsVisibly(table: string, { path, actual, serial }: Field, rules: DataRules): boolean {
  const textOf = (value: Json = null): string | undefined => {
    const after = path.reduceRight((inner: Json, name) => ({ [name]: inner }), value) as Row;
    return factsOf([{ table, after }], rules)[0]?.text;
  };
  return textOf(actual) !== textOf(serial);
}

/** Descends into JSON to the first field that differs. */
function innermost(table: string, field: Field, rules: DataRules): Field {
  const [actual, serial] = [objectOf(field.actual), objectOf(field.serial)];
  if (actual === undefined || serial === undefined || field.path.length > shown.depthMax) return field;
  const inner = Object.keys({ ...actual, ...serial })
    .slice(0, shown.fieldsMax)
    .map((name): Field => ({ path: [...field.path, name], actual: actual[name], serial: serial[name] }))
    .find((each) => differsVisibly(table, each, rules));
  return inner === undefined ? field : innermost(table, inner, rules);
}

function describeColumns(
  table: string,
  { columns, actual, serial }: RowDifference,
  contrast: string,
  rules: DataRules,
): string {
  const fields = columns
    .map((column) => innermost(table, { path: [column], actual: actual?.[column], serial: serial?.[column] }, rules))
    .filter((field) => differsVisibly(table, field, rules) && display(field.actual) !== display(field.serial))
    .slice(0, shown.columnsMax);
  if (fields.length === 0) return `a row differs in ${displayList(columns)}`;
  const values = displayList(fields.map((field) => `${field.path.join('.')} is ${display(field.actual)}`));
  return `${values}; ${contrast}, ${displayList(fields.map((field) => display(field.serial)))}`;
}

/** @param contrast The phrase that introduces the serial run, such as `one after the other`. */
export function describeTable({ table, inserted, rows }: TableDifference, contrast: string, rules: DataRules): string {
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
  return describeColumns(table, changed, contrast, rules) + others;
}
