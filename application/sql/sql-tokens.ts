/** The lexical rules of PostgreSQL and psql, and MySQL's names in backticks. */

import { cachedByText } from '../../harness/support/text-cache.ts';

/** A line comment, a command of psql, the start of a quoted section, a parameter, a word, or any other character. */
const tokenStart =
  /--[^\r\n]*|\\[^\r\n]*|\/\*|[eE]?'|"|`|\$(?:[\p{L}_][\p{L}\d_]*)?\$|\$?\d+|[\p{L}_][\p{L}\d_$]*|\s+|./suy;

/** Returns the index after a comment, string, or name that `opening` has begun. It is the end if nothing closes it. */
function endOfQuoted(sql: string, from: number, opening: string): number {
  if (opening.startsWith('$')) {
    const index = sql.indexOf(opening, from);
    return index === -1 ? sql.length : index + opening.length;
  }
  const delimiters = { '/*': /\/\*|\*\//g, "'": /''|'/g, '"': /""|"/g, '`': /``|`/g }[opening] ?? /\\.|''|'/gs;
  delimiters.lastIndex = from;
  for (let depth = 1; depth > 0; ) {
    const [delimiter] = delimiters.exec(sql) ?? [];
    if (delimiter === undefined) return sql.length;
    if (delimiter === '/*') depth++;
    else if (delimiter === '*/' || delimiter.length === 1) depth--;
  }
  return delimiters.lastIndex;
}

/** Returns the token that starts at an index, or undefined at the end. A comment, string, or quoted name is one token. */
export function tokenAt(sql: string, index: number): string | undefined {
  tokenStart.lastIndex = index;
  const [start] = tokenStart.exec(sql) ?? [];
  if (start === undefined || !/^(?:\/\*|e?'|"|`|\$.*\$)$/i.test(start)) return start;
  return sql.slice(index, endOfQuoted(sql, index + start.length, start));
}

export interface SqlToken {
  readonly text: string;
  readonly index: number;
}

/** Returns all tokens except white space. */
export const tokensOf = cachedByText((sql): readonly SqlToken[] => {
  const tokens: SqlToken[] = [];
  for (let index = 0; index < sql.length; ) {
    const text = tokenAt(sql, index) as string;
    if (!/^\s/.test(text)) tokens.push({ text, index });
    index += text.length;
  }
  return tokens;
});

export const isComment = (token: string): boolean => token.startsWith('--') || token.startsWith('/*');

export const isQuotedName = (token: string): boolean => token.startsWith('"') || token.startsWith('`');

/** Returns the first token that is not a comment, white space, or a parenthesis. */
export function firstWordOf(sql: string): string {
  return tokenAt(sql, startOfStatement(sql)) ?? '';
}

export function startOfStatement(sql: string): number {
  let at = 0;
  for (let token = tokenAt(sql, 0); token && (isComment(token) || /^[\s(]/.test(token)); token = tokenAt(sql, at))
    at += token.length;
  return at;
}

export const isString = (token: string): boolean => /^(?:[eE]?'|\$\D)/.test(token);

/** Returns the first tokens of a statement, without comments and white space. */
export function leadingWordsOf(sql: string, count: number): readonly string[] {
  const words: string[] = [];
  for (let at = startOfStatement(sql); at < sql.length && words.length < count; ) {
    const token = tokenAt(sql, at)!;
    if (!isComment(token) && !/^\s/.test(token)) words.push(token);
    at += token.length;
  }
  return words;
}

/** Returns the text in a string's quotes. Escapes with a backslash stay as they are. */
export function contentOf(string: string): string {
  if (!string.startsWith('$')) return string.slice(string.indexOf("'") + 1, -1).replaceAll("''", "'");
  const tagLength = string.indexOf('$', 1) + 1;
  return string.slice(tagLength, -tagLength);
}

/** Splits the string that a client has sent into statements. A body of code without quotes extends to the end of the string. */
export function splitQuery(sql: string): readonly string[] {
  if (!sql.includes(';')) return [sql];
  const statements: string[] = [];
  let first: SqlToken | undefined;
  for (const token of tokensOf(sql)) {
    if (isComment(token.text)) continue;
    if (token.text === ';') {
      if (first !== undefined) statements.push(sql.slice(first.index, token.index));
      first = undefined;
    } else if (first === undefined) first = token;
    else if (/^(?:begin|atomic)$/i.test(token.text) && /^(?:create|begin)$/i.test(first.text)) break;
  }
  return first === undefined ? statements : [...statements, sql.slice(first.index)];
}
