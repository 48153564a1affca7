/** Recognizes the tables of login sessions, in which a spare or a lost row is harmless. */

import type { Change, TableDifference } from '../../checkers/serial/outcome.ts';
import { overlaps } from '../../harness/races/access.ts';
import type { TestRequest } from './test-requests.ts';
import type { Run } from './trials.ts';

const sessionName = /sess|(?<![a-z])sid\b/i;

/** The user's next request is looked for among this many. */
const followersMax = 20;

const idsIn = ({ after = {} }: Change): readonly string[] =>
  Object.values(after).flatMap((value) => (typeof value === 'string' ? (value.match(/[\w-]{12,}/g) ?? []) : []));

/** Whether the request has handed out a credential that stands for the new row. */
function isSession(change: Change, request: TestRequest, followers: readonly TestRequest[]): boolean {
  return Object.entries(request.values).some(([path, value]) => {
    if (
      !path.startsWith('reply') ||
      !sessionName.test(`${change.table} ${path}`) ||
      /refresh/i.test(change.table + path)
    )
      return false;
    const next = followers.find(({ user }) => user.includes(value));
    if (idsIn(change).some((id) => value.includes(id))) return next !== undefined || path.startsWith('reply cookie');
    // The row may have a hash of the credential, or the cookie may be encrypted.
    const firstRead = next?.statements.find(({ reads }) => reads.length > 0);
    return sessionName.test(change.table) && firstRead?.reads.includes(change.table) === true;
  });
}

export function sessionTablesOf(requests: readonly TestRequest[]): readonly string[] {
  const tables = new Set<string>();
  for (const request of requests) {
    const followers = requests.slice(request.index + 1, request.index + 1 + followersMax);
    const newRows = new Map(
      request.changes.filter(({ before }) => before === undefined).map((change) => [change.table, change]),
    );
    for (const [table, change] of newRows)
      if (!tables.has(table) && isSession(change, request, followers)) tables.add(table);
  }
  return [...tables];
}

/** Whether no session has other content, and none has survived its deletion. */
export const areSpareOrLost = ({ rows }: TableDifference): boolean =>
  rows.every(({ before, actual, serial }) => actual === null || (before === null && serial === null));

/** Whether the second of two equal requests has ended the session of the first, as a limit of one session for each user does. */
export function evictsSession(both: Run, one: Run, tables: readonly string[]): boolean {
  const countNew = ({ changes }: Run): number =>
    changes.filter(({ table, before }) => tables.includes(table) && before === undefined).length;
  const hasStored = both.statements.some(({ during, writes }) => during === 1 && overlaps(writes, tables));
  return both.replies[1]?.kind === 'ok' && hasStored && countNew(one) > 0 && countNew(both) <= countNew(one);
}

/**
 * Whether the second of two equal requests is denied a session by a limit, or by a link that works only once. It may also
 * be refused because the first has replaced its session, which is harmless.
 */
export function withholdsSession({ statements, replies, changes }: Run, tables: readonly string[]): boolean {
  const hasReplaced = changes.some(({ table, after }) => tables.includes(table) && after === undefined);
  if (replies[1]?.kind === 'refused' && !hasReplaced) return true;
  const ofSecond = statements.filter(
    ({ during, isAfterReply, isFromWorker }) => during === 1 && !isAfterReply && !isFromWorker,
  );
  const written = statements
    .flatMap(({ during, writes }) => (during === 0 ? writes : []))
    .filter((table) => !tables.includes(table));
  const countWrites = (index: number): number =>
    statements.filter(({ during, writes }) => during === index && overlaps(writes, tables)).length;
  return (
    countWrites(1) < countWrites(0) && ofSecond.some(({ reads, writes }) => overlaps([...reads, ...writes], written))
  );
}
