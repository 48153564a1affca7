/** GraphQL has one path and answers 200 to everything, so its requests and replies are distinguished by their bodies. */

import type { Json } from '../../history/value.ts';
import { type HttpRequest, jsonOf, type ReplyKind } from './http-messages.ts';

const token = /#.*|"""[\s\S]*?"""|"(?:\\.|[^"\\])*"|@?\w+|\S/g;

/** Returns the tokens of each definition in a document, without those in parentheses. */
function definitionsOf(document: string): readonly (readonly string[])[] {
  const definitions: string[][] = [[]];
  let [braces, parentheses] = [0, 0];
  for (const [text] of document.matchAll(token)) {
    if (text === '(' || text === ')') parentheses += text === '(' ? 1 : -1;
    else if (parentheses === 0 && !/^[#@]/.test(text)) {
      definitions.at(-1)?.push(text);
      if (text === '{') braces++;
      if (text === '}' && --braces === 0) definitions.push([]);
    }
  }
  return definitions.slice(0, -1);
}

/** Returns the operation's type and its name, or its first field if it has none. Returns undefined for other requests. */
export function graphqlOperationOf({ body }: HttpRequest): string | undefined {
  if (!/"(?:query|operationName)"/.test(body)) return undefined;
  const { query, operationName } = Object(jsonOf(body));
  // A persisted query does not reveal its type.
  if (typeof query !== 'string') return typeof operationName === 'string' ? `operation ${operationName}` : undefined;
  const operations = definitionsOf(query).filter(([first = '']) => ['query', 'mutation', '{'].includes(first));
  const tokens = operations.find(([, name]) => name === operationName) ?? operations[0];
  if (tokens === undefined) return undefined;
  const start = tokens.indexOf('{');
  const [type = 'query', name] = tokens.slice(0, start);
  const field = tokens[start + 2] === ':' ? tokens[start + 3] : tokens[start + 1];
  return /^\w+$/.test(name ?? field ?? '') ? `${type} ${name ?? field}` : undefined;
}

const isFilled = (list: unknown): list is readonly unknown[] => Array.isArray(list) && list.length > 0;

/** The usual ways of returning an expected error as data. */
function isErrorResult(result: unknown): boolean {
  const { __typename, errorCode, errors, userErrors } = Object(result);
  return /Error$/.test(__typename) || Boolean(errorCode) || isFilled(errors) || isFilled(userErrors);
}

export function graphqlReplyKindOf(body: Json | undefined): ReplyKind {
  const { errors, data } = Object(body);
  if (!isFilled(errors)) return Object.values(data ?? {}).some(isErrorResult) ? 'refused' : 'ok';
  return errors.some((error) => /internal/i.test(Object(error).extensions?.code ?? 'internal')) ? 'error' : 'refused';
}
