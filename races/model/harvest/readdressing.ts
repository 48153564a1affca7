/**
 * Gives a harvested request other rows or another user. Each result is a guess, but also a request that a client could send. The
 * recording shows whether it is worth racing.
 */

import { identifiesUser } from '../../../application/http/http-messages.ts';
import { type Field, withFields } from '../fields.ts';
import type { Lookup } from '../lookups.ts';
import type { Candidate } from './candidate.ts';
import { findsRow, isSameValue, keysWith } from './copied-rows.ts';
import type { HarvestedRequest, RequestContext } from './harvest.ts';

/** A shorter value may equal a key by chance. */
const distinctLengthMin = 8;

/** Bounds the work for a large body. */
const fieldsMax = 200;

/** Whether a field such as `teamId` or `/teams/1` is spelled like the table or the column. */
function resembles({ name, owner = '' }: Field, { table, column }: Lookup): boolean {
  const stem = (name || owner).toLowerCase().replace(/(?:_?ids?|e?s)$/, '');
  return stem !== '' && `${table} ${column}`.toLowerCase().includes(stem);
}

/**
 * Returns the rows that a field may name, with the likeliest first. Small ids occur in many tables. A foreign key that is only
 * inserted is in no condition.
 */
function meaningsOf(field: Field, { conditions, data }: Candidate): readonly Lookup[] {
  const searched = conditions.filter(({ value }) => isSameValue(value, field.value));
  const all = [...searched, ...keysWith(field.value, data)];
  const resembling = all.filter((each) => resembles(field, each));
  return resembling.length > 0 ? resembling : (field.value.length < distinctLengthMin ? searched : all).slice(0, 1);
}

/** Replaces the fields of the path and the body that name rows. `replacementOf` gets the meanings of one field. */
export function withRows(
  candidate: Candidate,
  replacementOf: (likeliest: Lookup, all: readonly Lookup[]) => string | undefined,
): HarvestedRequest {
  const { request } = candidate;
  const headers = request.headers.filter(([name]) => name.toLowerCase() === 'content-type');
  let count = 0;
  const { path, body } = withFields({ ...request, headers, role: '', port: 0 }, (field) => {
    const meanings = ++count > fieldsMax ? [] : meaningsOf(field, candidate);
    const replacement = meanings[0] && replacementOf(meanings[0], meanings);
    return replacement === field.value ? undefined : replacement;
  });
  return { ...request, path, body };
}

/** Returns the existing rows that the path and the body may name. */
export function rowsNamedBy(candidate: Candidate): readonly Lookup[] {
  const rows: Lookup[] = [];
  withRows(candidate, (_, all) => void rows.push(...all));
  return rows.filter((row) => findsRow(row, candidate.data));
}

type Replacer = (value: string) => string | undefined;

function withLeaves(data: unknown, replace: Replacer): unknown {
  if (typeof data === 'string') return replace(data) ?? data;
  if (typeof data === 'number') {
    const number = Number(replace(String(data)));
    return Number.isSafeInteger(number) ? number : data;
  }
  if (typeof data !== 'object' || data === null) return data;
  if (Array.isArray(data)) return data.map((item) => withLeaves(item, replace));
  return Object.fromEntries(Object.entries(data).map(([name, value]) => [name, withLeaves(value, replace)]));
}

/** Replaces whole values in the request's credentials and in its context, so a signed token stays intact. */
export function withLoginValues(request: HarvestedRequest, replace: Replacer): HarvestedRequest {
  const { settings: _, ...forced } = request.context;
  const inHeader = (text: string): string =>
    text.replace(/[^\s;=]+/g, (word) => replace(word)?.match(/^[!-~]+$/)?.[0] ?? word);
  return {
    ...request,
    headers: request.headers.map(([name, value]) => [name, identifiesUser(name) ? inHeader(value) : value]),
    context: { ...request.context, ...(withLeaves(forced, replace) as RequestContext) },
  };
}

export function loginValuesOf(request: HarvestedRequest): readonly string[] {
  const values: string[] = [];
  withLoginValues(request, (value) => void values.push(value));
  return values.slice(0, fieldsMax);
}

export const loginKeyOf = (request: HarvestedRequest): string => JSON.stringify(loginValuesOf(request));

const loginKindOf = ({ headers, context }: HarvestedRequest): string =>
  JSON.stringify([
    headers
      .map(([name]) => name.toLowerCase())
      .filter(identifiesUser)
      .sort(),
    Object.keys(context)
      .filter((name) => context[name] !== null)
      .sort(),
  ]);

/** Whether the two identify their users by the same headers and fields. An anonymous request lacks some. */
export const logInAlike = (one: HarvestedRequest, other: HarvestedRequest): boolean =>
  loginKindOf(one) === loginKindOf(other);

/** Returns the request with the credentials and the context of another. */
export const withLoginOf = (other: HarvestedRequest, request: HarvestedRequest): HarvestedRequest => ({
  ...request,
  headers: [
    ...request.headers.filter(([name]) => !identifiesUser(name)),
    ...other.headers.filter(([name]) => identifiesUser(name)),
  ],
  context: other.context,
});

/** Equal for requests that one user sends with the same content. */
export const requestKeyOf = (request: HarvestedRequest): string =>
  JSON.stringify([request.method, request.path, request.body, loginKeyOf(request)]);
