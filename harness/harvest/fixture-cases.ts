/** Joins the requests of different tests that work on the same fixture, so that an edit can race against a delete. */

import { groupBy } from '../../checkers/group-by.ts';
import { withValues } from '../races/values.ts';
import type { Candidate } from './case-chooser.ts';
import type { DataCopy, HarvestedCase, HarvestedRequest, TableCopy } from './harvest.ts';

const editsMax = 4;

/** A shorter value is replaced only if it is a whole segment of the path. */
const distinctLengthMin = 8;

const tablesIn = (data: DataCopy): readonly TableCopy[] => Object.values(data).flatMap(({ tables }) => tables);

/** Each test may create its fixture again, with other ids and times, so only the numbers of rows are compared. */
const fixtureOf = ({ data, request }: Candidate): string =>
  JSON.stringify([tablesIn(data).map(({ name, rows }) => [name, rows.length]), request.context.settings]);

/** Maps each value of one copy to the value in the same place of the other, unless that is ambiguous. */
function counterpartsOf(from: readonly TableCopy[], to: readonly TableCopy[]): ReadonlyMap<string, string> {
  const pairs = from.flatMap(({ rows }, table) =>
    rows.flatMap((row, index) => row.map((value, column) => [value, to[table]!.rows[index]![column]] as const)),
  );
  const counterparts = new Map<string, string>();
  for (const [value, all] of groupBy(pairs, ([each]) => each)) {
    const other = all[0]![1];
    if (value && other && value !== other && all.every(([, each]) => each === other)) counterparts.set(value, other);
  }
  return counterparts;
}

/** Returns the request as its test would have sent it with the other copy of the fixture. */
function movedTo(data: DataCopy, { request, data: own }: Candidate, table: string): HarvestedRequest {
  const all = counterpartsOf(tablesIn(own), tablesIn(data));
  const [from = [], to = []] = [own, data].map((each) => tablesIn(each).filter(({ name }) => name === table));
  const ofTable = counterpartsOf(from, to);
  const path = request.path.replace(/(?<=\/)\d+(?=[/?.]|$)/g, (id) => ofTable.get(id) ?? id);
  const distinct = new Map([...all].filter(([value]) => value.length >= distinctLengthMin));
  return withValues({ ...request, path }, distinct);
}

/** Returns a case for each fixture and table that several routes change. A deletion comes last. */
export function fixtureCasesOf(candidates: readonly Candidate[]): readonly HarvestedCase[] {
  const cases = new Map<string, HarvestedCase>();
  for (const similar of groupBy(candidates, fixtureOf).values()) {
    for (const table of new Set(similar.flatMap(({ updates }) => updates))) {
      const edits = similar.filter(({ updates, deletes }) => updates.includes(table) && !deletes.includes(table));
      const deletions = similar.filter(({ deletes }) => deletes.includes(table));
      const chosen = [...edits.slice(0, editsMax), ...deletions.slice(0, 1)];
      if (chosen.length < 2) continue;
      const { data } = chosen[0]!;
      const requests = chosen.map((each) => movedTo(data, each, table));
      cases.set(String(requests.map(({ route }) => route)), { data, requests });
    }
  }
  return [...cases.values()];
}
