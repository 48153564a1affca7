/** The data that the rules of a comparison leave out. */

import type { GapCode, Gaps } from '../model/gaps.ts';
import { isEveryRow, placesOfRows } from '../serial/background-rows.ts';
import { withReplies } from '../serial/compare.ts';
import type { DataRules } from '../serial/generated-values.ts';
import { isWithin, type Outcome, replyTable } from '../serial/outcome.ts';
import { allowedWrite, firstChangeIn } from './allowed-differences.ts';
import type { Pair } from './pairs.ts';
import type { RecordedTest } from './recorded-test.ts';
import type { TestRequest } from './test-requests.ts';

const displayPaths = (paths: Iterable<string>): readonly string[] =>
  [...paths]
    .map((path) => path.replaceAll('"', ''))
    .sort((a, b) => Number(a.startsWith(replyTable)) - Number(b.startsWith(replyTable)));

const someRows = ' (some rows)';

function blindSpotsOf(rules: DataRules): readonly (readonly [GapCode, readonly string[]])[] {
  const { generated, unordered, background, balances } = rules;
  const totals = balances.map(({ table, column }) => `${table}.${column}`);
  const ofBackground = background.flatMap((rows) =>
    placesOfRows(rows).map((place) => (isEveryRow(rows) ? place : place + someRows)),
  );
  return [
    ['generated-values', displayPaths(generated.keys()).filter((path) => !totals.includes(path))],
    ['random-totals', totals],
    ['array-order', displayPaths(unordered)],
    ['background-data', ofBackground],
  ];
}

export function noteBlindSpots(gaps: Gaps, rules: DataRules): void {
  for (const [code, subjects] of blindSpotsOf(rules)) gaps.add(code, subjects);
}

/** Counts a pair for each gap whose data its serial run has written. */
export function noteUncomparedWrites(test: RecordedTest, pair: Pair, rules: DataRules, run: Outcome): void {
  const { changes } = withReplies(run);
  for (const [code, subjects] of [...blindSpotsOf(rules), ['ignored', test.rules.ignored] as const]) {
    const placeOf = (subject: string): string => subject.replace(someRows, '');
    const written = subjects.filter((subject) => firstChangeIn(changes, [placeOf(subject)]));
    test.gaps.allow(code, written, allowedWrite(pair, changes, written.map(placeOf)));
  }
}

/** Returns the columns of new rows that their request has also selected. A new value may be computed from that of an earlier row. */
function selectedColumnsOf({ changes, statements }: TestRequest): readonly string[] {
  const newRows = new Map(changes.flatMap(({ table, before, after }) => (after && !before ? [[table, after]] : [])));
  return [...newRows].flatMap(([table, row]) => {
    const firstWrite = statements.findIndex(({ writes }) => writes.includes(table));
    const queries = statements.slice(0, Math.max(0, firstWrite)).filter(({ reads }) => reads.includes(table));
    const words = new Set(queries.flatMap(({ site }) => site.split(/\W+/)));
    const selectsAll = queries.some(({ site }) => /^select (?:\S+\.)?\* from/i.test(site));
    return Object.keys(row).flatMap((column) => (selectsAll || words.has(column) ? `${table}.${column}` : []));
  });
}

/**
 * Returns the rules without their exceptions for the data that the requests read and then change, or undefined if there are
 * none. A lost update could hide there.
 */
export function withoutBlindSpots(rules: DataRules, requests: readonly TestRequest[]): DataRules | undefined {
  const places = requests.flatMap(({ places, reads }) =>
    places.filter((place) => reads.some((table) => isWithin(place, table))),
  );
  // The first write of a key in Redis is an insertion.
  const isUpdated = (place: string): boolean =>
    place.includes(' ') || !requests.some(({ reads }) => reads.includes(place));
  const totals = rules.balances.map(({ table, column }) => `${table}.${column}`);
  const exposed = [...places.filter(isUpdated), ...requests.flatMap(selectedColumnsOf)];
  const isExposed = (path: string): boolean => !totals.includes(path) && exposed.some((place) => isWithin(path, place));
  const generated = new Map([...rules.generated].filter(([path, { hasNumbers }]) => !hasNumbers || !isExposed(path)));
  const background = rules.background.filter(
    (rows) => !placesOfRows(rows).some((each) => places.some((place) => isWithin(place, each))),
  );
  const isSame = generated.size === rules.generated.size && background.length === rules.background.length;
  return isSame ? undefined : { ...rules, generated, background };
}
