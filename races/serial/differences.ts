/** Finds the rows and columns in which the changes of two runs differ. */

import { groupBy } from '../../checkers/group-by.ts';
import { briefTablesOf, withoutExpired } from './expiry.ts';
import { type Cells, exactTextOf, type Fact, factsOf, type Shape, shapeOfRow, without } from './facts.ts';
import type { DataRules } from './generated-values.ts';
import type { Effects, RowDifference, TableDifference } from './outcome.ts';
import { withRecentResults } from './recent-results.ts';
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
function updatedColumns({ before, after }: Fact): readonly string[] {
  if (before === undefined || after === undefined) return [];
  const textOf = (cells: Cells, column: string): string => exactTextOf(cells.get(column) ?? shapeOfRow(undefined));
  return [...after.keys()].filter((column) => textOf(before, column) !== textOf(after, column));
}

/** Returns the columns that the facts update, and the tables in which they insert or delete. */
export function changedPlacesOf(facts: readonly Fact[]): readonly string[] {
  const places = facts.flatMap((fact) => {
    const columns = updatedColumns(fact);
    return columns.length === 0 ? fact.change.table : columns.map((column) => `${fact.change.table}.${column}`);
  });
  return [...new Set(places)].sort();
}

/** Returns the path to the first innermost field that differs, for each of the cells that differ in more than their symbols. */
function differingFields(some: Cells | undefined, others: Cells | undefined): readonly (readonly string[])[] {
  if (some === undefined || others === undefined) return [];
  return [...new Set([...some.keys(), ...others.keys()])].flatMap((name) => {
    const [one, other]: (Shape | undefined)[] = [some.get(name), others.get(name)];
    return one?.text === other?.text ? [] : [[name, ...(differingFields(one?.fields, other?.fields)[0] ?? [])]];
  });
}

/** A row that only one run has changed is still in its former state in the other. */
function oneSided(fact: Fact, side: 'actual' | 'serial'): RowDifference {
  const { before = null, after = null } = fact.change;
  return {
    columns: updatedColumns(fact),
    fields: differingFields(fact.before, fact.after),
    before,
    actual: before,
    serial: before,
    [side]: after,
  };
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
    return {
      columns: differingColumns(fact, partner),
      fields: differingFields(fact.after, partner.after),
      before,
      actual: after,
      serial: partner.change.after ?? null,
    };
  });
  return [...rows, ...[...unpaired.values()].flat().map((fact) => oneSided(fact, 'serial'))];
}

/** Returns no differences if the changes are equal up to a renaming of their generated values. */
export const differencesOf = withRecentResults(compare);

function compare(actualRun: Effects, serialRun: Effects, rules: DataRules): readonly TableDifference[] {
  const [found = [], serial = []] = factsOf([actualRun, serialRun], rules);
  const [actual, expected] = withoutExpired(found, serial, briefTablesOf([actualRun, serialRun]), rules.keptKeys);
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
    if (extra.length === 0 && missing.length === 0) return [];
    const inserted = { actual: countInserted(left), serial: countInserted(right) };
    return { table, inserted, rows: rowDifferences(extra, missing) };
  });
}

interface Deviation {
  readonly run: Effects;
  readonly differences: readonly TableDifference[];
}

/** Whether two runs differ from their serial runs in the same way somewhere. A random value is unlikely to. */
export function sharesDifference(one: Deviation, other: Deviation, rules: DataRules): boolean {
  const differingCells = ({ run: { context }, differences }: Deviation): Effects => ({
    context,
    changes: differences.flatMap(({ table, rows }) =>
      rows.flatMap(({ columns, actual }) =>
        columns.length === 0 || actual === null
          ? [{ table, after: { '': actual === null } }]
          : columns.map((column) => ({ table, after: { [column]: actual[column] ?? null } })),
      ),
    ),
  });
  const [some = [], others = []] = factsOf([one, other].map(differingCells), { ...rules, background: [] });
  const texts = new Set(some.map(({ text }) => text));
  return others.some(({ text }) => texts.has(text));
}
