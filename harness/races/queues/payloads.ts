/** Reads the names of tasks from the values that a statement sends. */

import { contentOf, isString, tokensOf } from '../../sql/sql-tokens.ts';
import type { ExactValue, SqlRequest } from '../../statements/decoded-request.ts';

/** A binary value has one character for each byte, and a long one is cut. */
export function payloadText(value: ExactValue | undefined): string {
  if (typeof value === 'string') return value;
  return value?.hex === undefined ? (value?.start ?? '') : Buffer.from(value.hex, 'hex').toString('latin1');
}

/** Returns the first string with this name, at any depth. The JSON may be cut, or be a part of another format. */
export const jsonFieldOf = (text: string, name: string): string | undefined =>
  new RegExp(`"${name}": ?"([^"]+)"`).exec(text)?.[1];

/** Returns the tokens of each item in the first parentheses at or after an index. */
function listAfter(tokens: readonly string[], start: number): readonly (readonly string[])[] {
  const items: string[][] = [[]];
  let depth = 0;
  for (const token of tokens.slice(tokens.indexOf('(', start) + 1)) {
    if (token === '(') depth++;
    if (token === ')') depth--;
    if (depth < 0) break;
    if (token === ',' && depth === 0) items.push([]);
    else items.at(-1)!.push(token);
  }
  return items;
}

/** Returns the first string or parameter of an expression. */
function valueIn(expression: readonly string[] | undefined, { parameters }: SqlRequest): string | undefined {
  const token = expression?.find((each) => isString(each) || /^\$\d/.test(each));
  if (token === undefined) return undefined;
  return isString(token) ? contentOf(token) : payloadText(parameters[Number(token.slice(1)) - 1]);
}

const wordsOf = ({ sql }: SqlRequest): readonly string[] => tokensOf(sql).map(({ text }) => text);

/** Returns a column's value in the first row of an `INSERT … VALUES`. */
export function insertedValueOf(request: SqlRequest, column: string): string | undefined {
  const tokens = wordsOf(request);
  const insertAt = tokens.findIndex((token) => /^insert$/i.test(token));
  if (insertAt === -1) return undefined;
  const valuesAt = tokens.findIndex((token) => /^values$/i.test(token));
  if (valuesAt < insertAt) return undefined;
  const position = listAfter(tokens, insertAt).findIndex(([name]) => name?.replace(/["`]/g, '') === column);
  return valueIn(listAfter(tokens, valuesAt)[position], request);
}

/** Returns an argument of the first call of a matching function. */
export function argumentOf(request: SqlRequest, functionName: RegExp, position: number): string | undefined {
  const tokens = wordsOf(request);
  const callAt = tokens.findIndex((token) => functionName.test(token));
  return callAt === -1 ? undefined : valueIn(listAfter(tokens, callAt)[position], request);
}
