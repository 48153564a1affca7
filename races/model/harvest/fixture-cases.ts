/** Pairs the requests of different tests. One is moved to the data of the other, whose set-up has similar rows with other ids. */

import { overlaps } from '../../../application/statements/access.ts';
import type { Lookup } from '../lookups.ts';
import type { Candidate } from './candidate.ts';
import { counterpartOf, findsRow, isSamePlace, isSameValue, rowCountOf } from './copied-rows.ts';
import { isOfSessions } from './deviation.ts';
import type { HarvestedCase, HarvestedRequest } from './harvest.ts';
import { logInAlike, loginKeyOf, rowsNamedBy, withLoginOf, withLoginValues, withRows } from './readdressing.ts';

/** Beyond `unrestricted` pairs, a route gets only `ofRoute`. A replay has few routes, so it keeps the pair of its finding. */
const pairsMax = { unrestricted: 20, ofRoute: 4, total: 200 };

/** A candidate with the facts that each of its many pairs needs. */
interface Profile extends Candidate {
  readonly changed: readonly string[];
  readonly used: readonly string[];
  /** The number of further rows that it names in one column, such as another user beside its own. A move may confuse those. */
  readonly ambiguity: number;
}

interface Move {
  /** The request whose data is used. */
  readonly host: Profile;
  readonly guest: Profile;
}

function profileOf(candidate: Candidate): Profile {
  const { reads, updates, deletes, conditions } = candidate;
  const changed = [...updates, ...deletes].filter((table) => !isOfSessions(table));
  return {
    ...candidate,
    changed,
    used: [...new Set([...reads.filter((table) => !isOfSessions(table)), ...changed])],
    ambiguity: conditions.length - new Set(conditions.map(({ table, column }) => `${table}.${column}`)).size,
  };
}

/** Rates a conflict from 0, for none, to 3. */
function conflictOf({ host, guest }: Move): number {
  if (overlaps(host.changed, guest.changed)) return 3;
  if (overlaps(host.request.writes, guest.used) && overlaps(guest.request.writes, host.used)) return 2;
  return Number(overlaps(host.deletes, guest.used) || overlaps(guest.deletes, host.used));
}

/** Counts the guest's tables that have another number of rows. It is infinite if one has lost all. */
function distanceOf({ host, guest }: Move): number {
  const counts = guest.used.map((table) => [rowCountOf(table, guest.data), rowCountOf(table, host.data)]);
  const differing = counts.filter(([own, other]) => own !== other);
  return differing.some(([, other]) => other === 0) ? Number.POSITIVE_INFINITY : differing.length;
}

/** Returns the host's rows in the tables from which one request deletes, and which the other does not change. They race only on the same row. */
function contestedRowsOf({ host, guest }: Move): readonly Lookup[] {
  const deletesAlone = (one: Profile, other: Profile, table: string): boolean =>
    one.deletes.includes(table) && !other.changed.includes(table);
  return rowsNamedBy(host).filter(({ table }) => deletesAlone(host, guest, table) || deletesAlone(guest, host, table));
}

/** Returns the guest's request as its test would have sent it with the host's data and settings. */
function moved({ host, guest }: Move): HarvestedRequest {
  const replacementOf = (lookup: Lookup): string | undefined => {
    if (!findsRow(lookup, guest.data)) return undefined;
    // A suite that never cleans up still has the guest's own rows, which the host does not use.
    const isSameFixture = rowCountOf(lookup.table, guest.data) === rowCountOf(lookup.table, host.data);
    const ofHost = isSameFixture
      ? undefined
      : host.conditions.findLast((each) => isSamePlace(each, lookup) && findsRow(each, host.data));
    return ofHost?.value ?? counterpartOf(lookup, guest.data, host.data);
  };
  const { settings } = host.request.context;
  const { settings: _, ...forced } = guest.request.context;
  const context = { ...forced, ...(settings !== undefined && { settings }) };
  const contested = contestedRowsOf({ host, guest });
  const ofField = (_: Lookup, meanings: readonly Lookup[]): string | undefined => {
    const rows = meanings.filter((each) => findsRow(each, guest.data));
    const shared = contested.find((each) => rows.some((row) => isSamePlace(each, row)));
    return shared?.value ?? (rows[0] && replacementOf(rows[0]));
  };
  const request = { ...withRows(guest, ofField), context };
  const replaced = guest.conditions
    .map((lookup) => [lookup.value, replacementOf(lookup) ?? lookup.value] as const)
    .filter(([own, other]) => !isSameValue(own, other));
  if (replaced.length === 0) return request;
  const withOwnUser = withLoginValues(request, (value) => replaced.find(([own]) => isSameValue(own, value))?.[1]);
  // A signed token cannot be given another id.
  const isUnchanged = loginKeyOf(withOwnUser) === loginKeyOf(request);
  return isUnchanged && logInAlike(host.request, request) ? withLoginOf(host.request, request) : withOwnUser;
}

/** A deletion comes last, so that the recording shows what both requests write. */
function caseOf(move: Move): HarvestedCase {
  const { host, guest } = move;
  const requests = [host.request, moved(move)];
  return {
    data: host.data,
    requests: host.deletes.length > guest.deletes.length ? requests.reverse() : requests,
    derivation: 'moved',
  };
}

const areOfOtherTests = ({ request: one }: Candidate, { request: other }: Candidate): boolean =>
  one.test !== other.test || one.test === '';

interface RatedMove extends Move {
  readonly conflict: number;
  readonly distance: number;
}

const movesTo = (host: Profile, guests: readonly Profile[]): readonly RatedMove[] =>
  guests
    .filter((guest) => areOfOtherTests(host, guest) && conflictOf({ host, guest }) > 0)
    .map((guest) => ({ host, guest, conflict: conflictOf({ host, guest }), distance: distanceOf({ host, guest }) }))
    .filter(({ distance }) => Number.isFinite(distance));

const byPromise = (a: RatedMove, b: RatedMove): number =>
  b.conflict - a.conflict || a.distance - b.distance || a.guest.ambiguity - b.guest.ambiguity;

/** Returns a case with the host's data for each guest that conflicts with it, with the most promising first. */
export const movedCasesOf = (host: Candidate, guests: readonly Candidate[]): readonly HarvestedCase[] =>
  movesTo(profileOf(host), guests.map(profileOf)).toSorted(byPromise).map(caseOf);

/** Returns at most one case for two routes that conflict. The time is quadratic in the number of candidates. */
export function fixtureCasesOf(candidates: readonly Candidate[]): readonly HarvestedCase[] {
  const profiles = candidates.map(profileOf);
  const ofOtherRoutes = ({ request: { route } }: Profile) => profiles.filter(({ request }) => request.route !== route);
  const moves = profiles.flatMap((host) => movesTo(host, ofOtherRoutes(host))).sort(byPromise);
  const cases = new Map<string, HarvestedCase>();
  const pairCounts = new Map<string, number>();
  for (const move of moves) {
    if (cases.size === pairsMax.total) break;
    const routes = [move.host.request.route, move.guest.request.route].sort();
    const hasRoom =
      cases.size < pairsMax.unrestricted || routes.every((route) => (pairCounts.get(route) ?? 0) < pairsMax.ofRoute);
    if (!hasRoom || cases.has(String(routes))) continue;
    cases.set(String(routes), caseOf(move));
    for (const route of routes) pairCounts.set(route, (pairCounts.get(route) ?? 0) + 1);
  }
  return [...cases.values()];
}
