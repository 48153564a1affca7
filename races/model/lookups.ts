/** Finds the values by which a request names its rows. These are guesses, which only choose and address other requests. */

import { type HttpMessage, type HttpRequest, textOf } from '../../application/http/http-messages.ts';
import { contentOf, isString, tokensOf } from '../../application/sql/sql-tokens.ts';
import type { Resources } from '../../application/statements/footprint.ts';
import type { DecodedRequest, ExactValue, SqlRequest } from '../../harness/recording/decoded-request.ts';
import { urlDecoded } from '../../harness/secrets/named-values.ts';
import type { Change } from '../serial/outcome.ts';
import { withValues } from './values.ts';

/** A condition such as `users.email = 'ann@example.org'`. */
export interface Lookup {
  readonly table: string;
  readonly column: string;
  readonly value: string;
  /** Set if the value was a binary parameter without a type. */
  readonly isInferred?: true;
}

type Addressed = HttpMessage & Pick<HttpRequest, 'path'>;

export interface SentStatement extends Resources {
  readonly decoded: DecodedRequest | undefined;
}

/** A shorter value counts only if it is a whole segment of the path. */
const embeddedLengthMin = 5;
const searched = { statementsMax: 100, lengthMax: 16_384 };

export const unquoted = (name = ''): string => name.replace(/["`]/g, '');

/** A driver such as asyncpg sends binary parameters without their types. Keys are text, integers, or UUIDs. */
function keyOfBytes(hex: string): string | undefined {
  const text = Buffer.from(hex, 'hex').toString();
  if (!/[\p{Cc}\ufffd]/u.test(text)) return text;
  if (hex.length === 32) return withHyphens(hex);
  return [4, 8, 16].includes(hex.length) ? String(BigInt(`0x${hex}`)) : undefined;
}

function valueAfter(words: readonly string[], operator: number, { parameters }: SqlRequest): ExactValue | undefined {
  let at = operator + 1;
  while (/^(?:\(|upper|lower|binary)$/i.test(words[at] ?? '')) at++;
  const word = words[at] ?? '';
  if (isString(word)) return contentOf(word);
  if (/^\d+$/.test(word)) return word;
  return /^\$\d/.test(word) ? parameters[Number(word.slice(1)) - 1] : undefined;
}

/** Skips the ends of functions and casts, as in `UPPER(users.email::text) =`. */
function columnBefore(words: readonly string[], operator: number): readonly [qualifier: string, column: string] {
  let at = operator - 1;
  while (words[at] === ')' || words[at - 1] === ':') at -= words[at] === ')' ? 1 : 3;
  return [words[at - 1] === '.' ? unquoted(words[at - 2]) : '', unquoted(words[at])];
}

/** A column without the name of its table may belong to any table of the statement. */
function conditionsOf({ decoded: request, reads, writes }: SentStatement): readonly Lookup[] {
  if (request === undefined || !('sql' in request)) return [];
  const start = request.sql.search(/\bwhere\b/i);
  if (start < 0) return [];
  const words = tokensOf(request.sql.slice(start, start + searched.lengthMax)).map(({ text }) => text);
  const tables = [...reads, ...writes];
  return words.flatMap((word, at) => {
    const sent = /^(?:=|in|i?like)$/i.test(word) ? valueAfter(words, at, request) : undefined;
    const value = typeof sent === 'string' ? sent : sent?.hex && keyOfBytes(sent.hex);
    if (!value) return [];
    const [qualifier, column] = columnBefore(words, at);
    return (tables.includes(qualifier) ? [qualifier] : tables).map((table) => ({
      table,
      column,
      value,
      ...(value !== sent && { isInferred: true as const }),
    }));
  });
}

/** Returns the distinct conditions of a request's first statements, in the order of their first use. */
export function conditionsIn(statements: readonly SentStatement[]): readonly Lookup[] {
  const all = statements.slice(0, searched.statementsMax).flatMap(conditionsOf);
  return [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];
}

/** Some drivers send a UUID without its hyphens. */
export const withHyphens = (value: string): string =>
  value.replace(/^(\w{8})(\w{4})(\w{4})(\w{4})(\w{12})$/, '$1-$2-$3-$4-$5');

/** A segment of a path, without an extension such as `.json`. */
const segment = /(?<=\/)[^/?.]+(?=\.[a-z]+(?:\?|$)|[/?]|$)/g;

/** Returns the conditions whose values are in the request's path or body, one for each column. */
export function lookupsOf({ path, body }: Addressed, statements: readonly SentStatement[]): readonly Lookup[] {
  const segments = new Set(path.match(segment)?.map(urlDecoded));
  const text = `${path}\n${textOf(body.slice(0, searched.lengthMax))}`;
  const spellings = [text, urlDecoded(text.replaceAll('+', ' '))];
  const isGiven = (value: string): boolean =>
    segments.has(value) || (value.length >= embeddedLengthMin && spellings.some((each) => each.includes(value)));
  const lookups = new Map<string, Lookup>();
  for (const condition of conditionsIn(statements)) {
    const place = `${condition.table}.${condition.column}`;
    const value = lookups.has(place) ? undefined : [condition.value, withHyphens(condition.value)].find(isGiven);
    if (value !== undefined) lookups.set(place, { ...condition, value });
  }
  return [...lookups.values()];
}

/** Returns the request as it would name other rows. If several lookups share a value, the first with a replacement decides. */
export function readdressed<Request extends Addressed>(
  request: Request,
  lookups: readonly Lookup[],
  replacementOf: (lookup: Lookup) => string | undefined,
): Request {
  const [short, embedded] = [new Map<string, string>(), new Map<string, string>()];
  for (const lookup of lookups.toReversed()) {
    const replacement = replacementOf(lookup);
    if (replacement !== undefined)
      (lookup.value.length < embeddedLengthMin ? short : embedded).set(lookup.value, replacement);
  }
  const path = request.path.replace(segment, (each) => (short.has(each) ? encodeURIComponent(short.get(each)!) : each));
  return withValues({ ...request, path }, embedded);
}

/** Returns the value with which a lookup finds a changed row of its table, if that is its own value or the only one. */
export function changedRowOf(
  { table, column, value }: Lookup,
  changes: readonly Change[],
): { readonly value?: string; readonly isNew?: boolean } {
  const rows = changes.flatMap(({ table: name, before, after }) => {
    const cell = name === table ? (before ?? after)?.[column] : undefined;
    return typeof cell === 'string' || typeof cell === 'number' ? { value: String(cell), isNew: !before } : [];
  });
  const isUnambiguous = rows.every((row) => row.value === rows[0]!.value);
  return rows.find((row) => row.value === value) ?? (isUnambiguous ? rows[0] : undefined) ?? {};
}
