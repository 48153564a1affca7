/** Finds the rows and columns in which the changes of two runs differ. */

import { groupBy } from '../group-by.ts';
import { type Cells, exactTextOf, type Fact, factsOf, shapeOfRow, without } from './facts.ts';
import type { DataRules } from './generated-values.ts';
import type { Change, RowDifference, TableDifference } from './outcome.ts';
import { type Colours, colouredTextOf, mismatchOf } from './renaming.ts';

/** A fact with the colours of its run. */
interface Coloured extends Fact {
  readonly colours: Colours;
}

/** The search for the most similar row looks at this many. */
const partnersMax = 100;

function differingColumns(actual: Coloured, serial: Coloured): readonly string[] {
  if (actual.after === undefined || serial.after === undefined) return [];
  const textOf = ({ after, colours }: Coloured, column: string): string | undefined => {
    const cell = after?.get(column);
    return cell && colouredTextOf(cell, colours);
  };
  const columns = new Set([...actual.after.keys(), ...serial.after.keys()]);
  return [...columns].filter((column) => textOf(actual, column) !== textOf(serial, column));
}

/** Returns the columns that an update changes, and none for an insertion or a deletion. */
export function updatedColumns({ before, after }: Fact): readonly string[] {
  if (before === undefined || after === undefined) return [];
  const textOf = (cells: Cells, column: string): string => exactTextOf(cells.get(column) ?? shapeOfRow(undefined));
  return [...after.keys()].filter((column) => textOf(before, column) !== textOf(after, column));
}

/** A row that only one run has changed is still in its former state in the other. */
function oneSided(fact: Fact, side: 'actual' | 'serial'): RowDifference {
  const { before = null, after = null } = fact.change;
  return { columns: updatedColumns(fact), before, actual: before, serial: before, [side]: after };
}

/** Pairs the changes of the same row, and each inserted row with the most similar one. */
function rowDifferences(actual: readonly Coloured[], serial: readonly Coloured[]): readonly RowDifference[] {
  const originOf = ({ before }: Fact): string => shapeOfRow(before).text;
  const unpaired = groupBy(serial, originOf);
  const rows = actual.map((fact): RowDifference => {
    const partners = unpaired.get(originOf(fact)) ?? [];
    const distances = partners.slice(0, partnersMax).map((partner) => differingColumns(fact, partner).length);
    const [partner] = partners.splice(distances.indexOf(Math.min(...distances)), 1);
    if (partner === undefined) return oneSided(fact, 'actual');
    const { before = null, after = null } = fact.change;
    return { columns: differingColumns(fact, partner), before, actual: after, serial: partner.change.after ?? null };
  });
  return [...rows, ...[...unpaired.values()].flat().map((fact) => oneSided(fact, 'serial'))];
}

const mayBeMissing = ({ change }: Fact): boolean => change.expires === true && change.after !== undefined;

/** Returns no differences if the changes are equal up to a renaming of their generated values. */
export function differencesOf(
  actualChanges: readonly Change[],
  serialChanges: readonly Change[],
  rules: DataRules,
): readonly TableDifference[] {
  const [found, serial] = [factsOf(actualChanges, rules), factsOf(serialChanges, rules)];
  const evicted = new Set(
    without(found, serial, ({ text }) => text).filter(({ change }) => change.expires && !change.after),
  );
  const actual = found.filter((fact) => !evicted.has(fact));
  const expired = new Set(without(serial, actual, ({ text }) => text).filter(mayBeMissing));
  const expected = serial.filter((fact) => !expired.has(fact));
  const mismatch = mismatchOf(actual, expected);
  if (mismatch === undefined) return [];
  const byTable = (facts: readonly Fact[], colours: Colours) =>
    groupBy(
      facts.map((fact): Coloured => ({ ...fact, colours })),
      ({ change }) => change.table,
    );
  const [actualTables, serialTables] = [byTable(actual, mismatch[0]), byTable(serial, mismatch[1])];
  const keyOf = (fact: Coloured): string => colouredTextOf(fact, fact.colours);
  const countInserted = (facts: readonly Fact[]): number => facts.filter(({ before }) => before === undefined).length;
  return [...new Set([...actualTables.keys(), ...serialTables.keys()])].sort().flatMap((table) => {
    const [left, right] = [actualTables.get(table) ?? [], serialTables.get(table) ?? []];
    const [extra, missing] = [without(left, right, keyOf), without(right, left, keyOf)];
    if (extra.length === 0 && missing.every(mayBeMissing)) return [];
    const inserted = { actual: countInserted(left), serial: countInserted(right) };
    return { table, inserted, rows: rowDifferences(extra, missing) };
  });
}

/** Whether two runs differ from their serial runs in the same way somewhere. A random value is unlikely to. */
export function sharesDifference(
  some: readonly TableDifference[],
  others: readonly TableDifference[],
  rules: DataRules,
): boolean {
  const keysOf = ({ table, rows }: TableDifference): readonly string[] =>
    rows.flatMap(({ columns, actual }) => {
      if (columns.length === 0 || actual === null) return `${table} ${actual === null}`;
      const [fact] = factsOf([{ table, after: actual }], rules);
      return columns.map((column) => `${table}.${column} ${fact?.after?.get(column)?.text}`);
    });
  const keys = new Set(some.flatMap(keysOf));
  return others.flatMap(keysOf).some((key) => keys.has(key));
}
