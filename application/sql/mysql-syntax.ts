/**
 * The lexical rules of MySQL and MariaDB. A statement is recorded with standard strings, comments, and numbered parameters, so
 * that masks, sites, and holds need only the rules in sql-tokens.ts.
 */

/** A line comment, the start of a quoted section, a word, or any other character. */
const tokenStart = /(?:#|--(?=\s|$))[^\r\n]*|\/\*|['"`]|[\p{L}\d_$]+|\s+|./suy;

const delimiters: Readonly<Record<string, RegExp>> = {
  '/*': /\*\//g,
  "'": /\\.|''|'/gs,
  '"': /\\.|""|"/gs,
  '`': /``|`/g,
};

/** Returns the token that starts at an index, or undefined at the end. A comment, string, or quoted name is one token. */
export function mysqlTokenAt(sql: string, index: number): string | undefined {
  tokenStart.lastIndex = index;
  const [start] = tokenStart.exec(sql) ?? [];
  if (start === undefined || !Object.hasOwn(delimiters, start)) return start;
  const pattern = delimiters[start]!;
  pattern.lastIndex = index + start.length;
  for (let match = pattern.exec(sql); match !== null; match = pattern.exec(sql)) {
    if (match[0] === start || start === '/*') return sql.slice(index, pattern.lastIndex);
  }
  return sql.slice(index);
}

export const quotedName = (name: string): string => `\`${name.replaceAll('`', '``')}\``;

/** A condition for the views of information_schema, which leaves out the server's own tables. */
export const userSchemas = "table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";

/** `\%` and `\_` keep their backslash, for LIKE. */
const escapes: Readonly<Record<string, string>> = {
  0: '\0',
  b: '\b',
  n: '\n',
  r: '\r',
  t: '\t',
  Z: '\x1a',
  '%': '\\%',
  _: '\\_',
};

function standardString(token: string): string {
  const quote = token[0]!;
  const value = token
    .slice(1, token.length > 1 && token.endsWith(quote) ? -1 : undefined)
    .replace(quote === '"' ? /\\(.)|""/gs : /\\(.)|''/gs, (_, escaped = quote) => escapes[escaped] ?? escaped);
  return /[\0\ufffd]/.test(value) ? "'(binary)'" : `'${value.replaceAll("'", "''")}'`;
}

/** Double quotes enclose names if the session has ANSI_QUOTES, which shows in a place at which no string can be. */
function quotesNames(tokens: readonly string[]): boolean {
  const words = tokens.filter((token) => !/^\s/.test(token));
  return words.some(
    (word, i) =>
      word.startsWith('"') &&
      (words[i + 1] === '.' || /^(?:\.|from|join|into|update|table)$/i.test(words[i - 1] ?? '')),
  );
}

function mysqlTokensOf(sql: string): readonly string[] {
  const tokens: string[] = [];
  for (let at = 0; at < sql.length; at += tokens.at(-1)!.length) tokens.push(mysqlTokenAt(sql, at)!);
  return tokens;
}

export const parameterCountOf = (sql: string): number => mysqlTokensOf(sql).filter((token) => token === '?').length;

/** Rewrites strings, comments, and each `?`. Everything else stays as it is, including backticks. */
export function inStandardNotation(sql: string): string {
  if (!/[\\"#?]|--|\/\*|[\0\ufffd]/.test(sql)) return sql;
  const tokens = mysqlTokensOf(sql);
  const hasQuotedNames = sql.includes('"') && quotesNames(tokens);
  let parameters = 0;
  const rewrite = (token: string, i: number): string => {
    if (token === '?') return `$${++parameters}`;
    if (token.startsWith("'") || (token.startsWith('"') && !hasQuotedNames)) return standardString(token);
    if (token.startsWith('#')) return `-- ${token.slice(1).trimStart()}`;
    // MySQL's comments do not nest, and `1--1` is a subtraction.
    if (token.startsWith('/*')) return token.replace(/(?<!^)\/\*(?!\/$)/g, '/ *');
    return token === '-' && tokens[i - 1] === '-' ? ' -' : token;
  };
  return tokens.map(rewrite).join('');
}
