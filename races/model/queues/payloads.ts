/** Reads the names of tasks from the values that a statement sends. */

import { contentOf, isString, tokensOf } from '../../../application/sql/sql-tokens.ts';
import type { ExactValue, SqlRequest } from '../../../harness/recording/decoded-request.ts';

/** A binary value has one character for each byte, and a long one is cut. */
export function payloadText(value: ExactValue | undefined): string {
  if (typeof value === 'string') return value;
  return value?.hex === undefined ? (value?.start ?? '') : Buffer.from(value.hex, 'hex').toString('latin1');
}

/** Returns the first string with this name, at any depth. The JSON may be cut, or be a part of another format. */
export const jsonFieldOf = (text: string, name: string): string | undefined =>
  new RegExp(`"${name}": ?"([^"]+)"`).exec(text)?.[1];

/** Returns the tokens of each item in the list that starts at an index. */
function listAt(tokens: readonly string[], start: number): readonly (readonly string[])[] {
  const items: string[][] = [[]];
  let depth = 0;
  for (const token of tokens.slice(start)) {
    if (token === '(') depth++;
    if (token === ')') depth--;
    if (depth < 0 || (depth === 0 && /^from$/i.test(token))) break;
    if (token === ',' && depth === 0) items.push([]);
    else items.at(-1)!.push(token);
  }
  return items;
}

/** Returns the items in the first parentheses at or after an index. */
const listAfter = (tokens: readonly string[], start: number): readonly (readonly string[])[] =>
  listAt(tokens, tokens.indexOf('(', start) + 1);

/** In PostgreSQL's binary form of an array with one dimension, this header precedes the length of the first element. */
const arrayHeaderBytes = 20;

function firstElementOf(array: string): string | undefined {
  if (array.startsWith('{')) return /^\{"?([^",}]+)/.exec(array)?.[1];
  const bytes = Buffer.from(array, 'latin1').subarray(arrayHeaderBytes);
  return bytes.length > 4 ? bytes.toString('utf8', 4, 4 + bytes.readInt32BE()) : undefined;
}

/** Returns the first string or parameter of an expression, or its first element if the expression unnests it. */
function valueIn(expression: readonly string[] | undefined, { parameters }: SqlRequest): string | undefined {
  const token = expression?.find((each) => isString(each) || /^\$\d/.test(each));
  if (token === undefined) return undefined;
  const value = isString(token) ? contentOf(token) : payloadText(parameters[Number(token.slice(1)) - 1]);
  return expression!.some((each) => /^unnest$/i.test(each)) ? firstElementOf(value) : value;
}

const wordsOf = ({ sql }: SqlRequest): readonly string[] => tokensOf(sql).map(({ text }) => text);

/** Returns a column's value in the first row of an `INSERT … VALUES` or an `INSERT … SELECT`. */
export function insertedValueOf(request: SqlRequest, column: string): string | undefined {
  const tokens = wordsOf(request);
  const insertAt = tokens.findIndex((token) => /^insert$/i.test(token));
  if (insertAt === -1) return undefined;
  const sourceAt = tokens.findIndex((token, index) => index > insertAt && /^(?:values|select)$/i.test(token));
  if (sourceAt === -1) return undefined;
  const position = listAfter(tokens, insertAt).findIndex(([name]) => name?.replace(/["`]/g, '') === column);
  if (/^values$/i.test(tokens[sourceAt]!)) return valueIn(listAfter(tokens, sourceAt)[position], request);
  const item = listAt(tokens, sourceAt + 1)[position];
  // The item may name a column of a WITH query.
  const selected = tokens.flatMap((token, index) => (/^select$/i.test(token) ? listAt(tokens, index + 1) : []));
  const definition = selected.find((each) => /^as$/i.test(each.at(-2) ?? '') && each.at(-1) === item?.at(-1));
  return valueIn(item, request) ?? valueIn(definition, request);
}

/** Returns an argument of the first call of a matching function. */
export function argumentOf(request: SqlRequest, functionName: RegExp, position: number): string | undefined {
  const tokens = wordsOf(request);
  const callAt = tokens.findIndex((token) => functionName.test(token));
  return callAt === -1 ? undefined : valueIn(listAfter(tokens, callAt)[position], request);
}
