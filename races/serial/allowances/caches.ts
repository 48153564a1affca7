/** Distinguishes a cache, whose entries may be missing at any time, from expiring keys that hold the only copy of their data. */

import type { Position } from '../../../application/http/http-messages.ts';
import { overlaps } from '../../../application/statements/access.ts';
import type { Resources } from '../../../application/statements/footprint.ts';
import type { Json } from '../../../history/value.ts';
import { parsed } from '../facts.ts';
import type { DataRules } from '../generated-values.ts';
import type { Change, Effects } from '../outcome.ts';

interface Request {
  readonly position: Position;
  readonly changes: readonly Change[];
  readonly statements: readonly Resources[];
}

const storedIn = (table: string, { changes }: Request): readonly Change[] =>
  changes.filter((change) => change.table === table && change.expires && change.after !== undefined);

/** A script may write any key, so only a plain read shows that the request has looked at this one. */
function readsBeforeWriting(table: string, { statements }: Request): boolean {
  const lastWrite = statements.findLastIndex(({ writes }) => overlaps([table], writes));
  return statements.slice(0, Math.max(0, lastWrite)).some(({ reads }) => overlaps([table], reads));
}

/**
 * The first change of a cart also reads a missing key and then stores it. Unlike a refill, it does the same to a key that exists. A
 * request that only reads, and takes the value from other data, is evidence even then.
 */
function isRefilled(table: string, writers: readonly Request[]): boolean {
  const isUpdate = (request: Request): boolean => storedIn(table, request).some(({ before }) => before !== undefined);
  const fillers = writers.filter((request) => !isUpdate(request));
  const isRead = ({ position }: Request): boolean => position[1] > 0;
  const readsOtherData = ({ statements }: Request): boolean =>
    statements.some(({ reads }) => reads.some((each) => each !== table));
  if (fillers.some((request) => isRead(request) && readsOtherData(request))) return true;
  if (writers.some((request) => isUpdate(request) && readsBeforeWriting(table, request))) return false;
  return fillers.some((request) => isRead(request) || readsBeforeWriting(table, request));
}

function leavesOf(stored: Json): readonly string[] {
  const value = parsed(stored);
  if (value === null) return [];
  return typeof value === 'object' ? Object.values(value).flatMap(leavesOf) : [String(value)];
}

/** Whether a request writes through: its keys hold only values of the lasting rows that it writes too. */
function storesCopy(table: string, request: Request): boolean {
  const rows = request.changes.flatMap(({ expires, sent, after }) => (expires || sent ? [] : (after ?? [])));
  const lasting = new Set(rows.flatMap(leavesOf));
  const values = storedIn(table, request).flatMap(({ after }) => leavesOf(after!.value ?? null));
  return values.length > 0 && values.every((value) => lasting.has(value));
}

/** Returns the tables of expiring keys that the requests of a test store, and that show no sign of being a cache. */
export function keptKeysOf(requests: readonly Request[]): readonly string[] {
  const tables = new Set(
    requests.flatMap(({ changes }) => changes.flatMap(({ table, expires }) => (expires ? table : []))),
  );
  return [...tables].filter((table) => {
    const writers = requests.filter((request) => storedIn(table, request).length > 0);
    return !writers.every((request) => storesCopy(table, request)) && !isRefilled(table, writers);
  });
}

/** Returns the rules under which no key of these runs may be missing, or undefined if they are the same. */
export function withAllKeysKept(rules: DataRules, runs: readonly Effects[]): DataRules | undefined {
  const tables = runs.flatMap(({ changes }) => changes.flatMap(({ table, expires }) => (expires ? table : [])));
  const keptKeys = [...new Set([...rules.keptKeys, ...tables])];
  return keptKeys.length === rules.keptKeys.length ? undefined : { ...rules, keptKeys };
}
