/** Pairs a request with the same request of another user, or for another row, as when the last two administrators leave. */

import type { Lookup } from '../lookups.ts';
import { type Candidate, hasSucceeded, haveSameSettings } from './candidate.ts';
import { isSamePlace, isSameValue, keysWith, siblingOf } from './copied-rows.ts';
import type { HarvestedCase, HarvestedRequest } from './harvest.ts';
import {
  logInAlike,
  loginKeyOf,
  loginValuesOf,
  requestKeyOf,
  withLoginOf,
  withLoginValues,
  withRows,
} from './readdressing.ts';

/** The first request that a test has sent with some credentials. */
export type Login = Pick<Candidate, 'request' | 'conditions'>;

const rivalsMax = 3;

/** A small id is a key in most tables, and each attempt searches all of the data. */
const userRowsMax = 20;

/** An application looks up its user first, or directly after the session. */
function userRowOf({ request, conditions }: Login): Lookup | undefined {
  const credentials = loginValuesOf(request);
  return conditions.find(({ value }) => /^\d+$/.test(value) || !credentials.includes(value));
}

const withRow = (candidate: Candidate, row: Lookup, value: string): HarvestedRequest =>
  withRows(candidate, (each) => (isSamePlace(each, row) && each.value === row.value ? value : undefined));

/** Uses another login of the test. A request for the user's own row gets the row of that user. */
function asOtherLogin(candidate: Candidate, login: Login): readonly HarvestedRequest[] {
  const { request } = candidate;
  if (loginKeyOf(login.request) === loginKeyOf(request)) return [];
  if (!logInAlike(login.request, request) || !haveSameSettings(login.request, request)) return [];
  const [own, other] = [candidate, login].map(userRowOf);
  if (own && other && isSamePlace(own, other) && own.value !== other.value)
    return [withLoginOf(login.request, withRow(candidate, own, other.value))];
  return [withLoginOf(login.request, request)];
}

/** Uses another user of the fixture. That works if the login is a forced user, or a token that is stored as it is sent. */
function asSiblingUsers(candidate: Candidate): readonly HarvestedRequest[] {
  const { request, conditions, data } = candidate;
  const values = loginValuesOf(request);
  const searched = conditions.filter(({ value }) => values.some((each) => isSameValue(each, value)));
  const rows = [...searched, ...values.flatMap((value) => keysWith(value, data))];
  return rows.slice(0, userRowsMax).flatMap((row) => {
    const sibling = siblingOf(row, data);
    if (sibling === undefined) return [];
    return withLoginValues(withRow(candidate, row, sibling), (value) =>
      isSameValue(value, row.value) ? sibling : undefined,
    );
  });
}

function forSiblingRow(candidate: Candidate): HarvestedRequest {
  const { updates, deletes, conditions, data } = candidate;
  // The write's own condition comes last.
  const changed = conditions.filter(({ table }) => [...updates, ...deletes].includes(table)).reverse();
  for (const row of changed) {
    const rival = withRow(candidate, row, siblingOf(row, data) ?? row.value);
    if (requestKeyOf(rival) !== requestKeyOf(candidate.request)) return rival;
  }
  return candidate.request;
}

/** A request that reads only the rows that it writes needs no rival, because a copy of itself meets the same races. */
export function rivalCasesOf(candidate: Candidate, logins: readonly Login[]): readonly HarvestedCase[] {
  const { request, data, checksOtherRows } = candidate;
  if (!checksOtherRows || !hasSucceeded(candidate)) return [];
  // A cookie may change with each reply, so other credentials need not be those of another user.
  const isOfSameRow = (login: Login): number => Number(userRowOf(login)?.value === userRowOf(candidate)?.value);
  const ofLogins = logins
    .toSorted((a, b) => isOfSameRow(a) - isOfSameRow(b))
    .flatMap((login) => asOtherLogin(candidate, login));
  const all = [...ofLogins.slice(0, 1), forSiblingRow(candidate), ...asSiblingUsers(candidate)];
  const rivals = new Map(all.map((rival) => [requestKeyOf(rival), rival]));
  rivals.delete(requestKeyOf(request));
  return [...rivals.values()]
    .slice(0, rivalsMax)
    .map((rival) => ({ data, requests: [request, rival], derivation: 'rival' }));
}
