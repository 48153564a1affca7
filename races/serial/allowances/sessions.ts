/** Recognizes the tables of login sessions, in which a spare or a lost row is harmless. */

import { differencesOf } from '../differences.ts';
import type { DataRules } from '../generated-values.ts';
import type { Change, Effects, Outcome, Row, TableDifference } from '../outcome.ts';
import { hasSchemaOf, sessionStores } from './libraries.ts';

/** A random value in a reply, which is a cookie, or with which a later request authenticates itself. */
export interface IssuedCredential {
  /** The value, and its usual hashes. */
  readonly spellings: readonly string[];
  /** The tables of the first read of that later request. */
  readonly firstReads: readonly string[];
}

export interface IssuingRequest extends Effects {
  readonly credentials: readonly IssuedCredential[];
}

const longText = /[\w-]{12,}/g;

const longTextsIn = (row: Row = {}): readonly string[] =>
  Object.values(row).flatMap((value) => (typeof value === 'string' ? (value.match(longText) ?? []) : []));

const isNew = ({ before }: Change): boolean => before === undefined;

/** Returns the ids of a new row that the request has handed out as credentials. */
function issuedIdsOf(change: Change, request: IssuingRequest): readonly string[] {
  const spellings = request.credentials
    .filter(({ firstReads }) => change.expires || firstReads.includes(change.table))
    .flatMap((credential) => credential.spellings);
  return longTextsIn(change.after).filter((id) => spellings.some((spelling) => spelling.includes(id)));
}

/** A cookie may also name a user or a cart, to which other data belongs. */
function isReferredTo(
  { table, key = '' }: Change,
  issuedIds: readonly string[],
  requests: readonly Effects[],
  { idColumns }: DataRules,
): boolean {
  const hasForeignKey = Object.entries(idColumns).some(
    ([place, id]) => id.table === table && !place.startsWith(`${table}.`),
  );
  const ids = [...issuedIds, ...(key.match(longText) ?? [])];
  const refers = (other: Change): boolean =>
    other.table !== table && longTextsIn(other.after).some((text) => ids.includes(text));
  return hasForeignKey || requests.some(({ changes }) => changes.some(refers));
}

export function sessionTablesOf(requests: readonly IssuingRequest[], rules: DataRules): readonly string[] {
  const isSessionTable = new Map<string, boolean>();
  for (const request of requests.filter(({ credentials }) => credentials.length > 0)) {
    for (const change of request.changes.filter(isNew)) {
      if (isSessionTable.has(change.table)) continue;
      const ids = issuedIdsOf(change, request);
      if (hasSchemaOf(sessionStores, change)) isSessionTable.set(change.table, true);
      else if (ids.length > 0) isSessionTable.set(change.table, !isReferredTo(change, ids, requests, rules));
    }
  }
  return [...isSessionTable].flatMap(([table, isSession]) => (isSession ? table : []));
}

/** Whether no session has other content, and none has survived its deletion. */
const areSpareOrLost = ({ rows }: TableDifference): boolean =>
  rows.every(({ before, actual, serial }) => actual === null || (before === null && serial === null));

/** Returns a row's text without its ids, times, and numbers. */
const outlineOf = (row: Row | undefined): string =>
  JSON.stringify(row)
    .replace(/[\w+/=-]{12,}/g, '*')
    .replace(/\d[\d.]*/g, '0');

interface SessionRuns {
  /** A run in which one request was sent twice, or was interrupted and retried. */
  readonly run: Effects;
  readonly isInterrupted: boolean;
  /** The most similar serial run, and the serial runs of one and of two such requests. */
  readonly nearest: Effects;
  readonly once: Effects;
  readonly twice: Outcome;
  /** The tables that the second request of `twice` has used. */
  readonly usedBySecond: readonly string[];
}

/** Whether the application would hand out a further session anyway. */
function allowsFurtherSession(table: string, { once, twice, isInterrupted, usedBySecond }: SessionRuns): boolean {
  const createdIn = ({ changes }: Effects): readonly Change[] =>
    changes.filter((change) => change.table === table && isNew(change));
  const created = createdIn(once);
  if (createdIn(twice).length === 2 * created.length) return true;
  const ended = once.changes.filter((change) => change.table === table && !isNew(change));
  // A credential that is exchanged for an equal one, as a refresh token is, must have exactly one successor.
  const isRotated = ended.some(({ before }) => created.some(({ after }) => outlineOf(before) === outlineOf(after)));
  if (isRotated) return false;
  if (isInterrupted) return true;
  // A log-in replaces a visitor's session, without which its copy is refused. A copy that gets further may find a link used up.
  const meetsOtherChange = once.changes.some((change) => change.table !== table && usedBySecond.includes(change.table));
  return ended.some(({ after }) => after === undefined) && !meetsOtherChange && twice.replies[1]?.kind === 'refused';
}

export function hasOnlySpareOrLostSessions(tables: readonly string[], runs: SessionRuns, rules: DataRules): boolean {
  const isHarmlessBeside = (serial: Effects): boolean =>
    differencesOf(runs.run, serial, rules)
      .filter(({ table }) => tables.includes(table))
      .every(areSpareOrLost);
  return [runs.twice, runs.nearest].some(isHarmlessBeside) && tables.every((each) => allowsFurtherSession(each, runs));
}
