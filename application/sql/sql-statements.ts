/** Splits a SQL file into statements, by the lexical rules of PostgreSQL and psql. */

import { readFileSync } from 'node:fs';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { tokenAt } from './sql-tokens.ts';

export interface SqlStatement {
  /** The statement, without the comments before it and the final semicolon. */
  readonly text: string;
  readonly line: number;
  /** The line comments between the previous statement and this one, without their dashes. */
  readonly comments: readonly string[];
  /** The data that follows `COPY … FROM stdin`. */
  readonly rows?: string;
}

/** Reads a file in UTF-8, or in UTF-16 with a byte order mark. */
export function readSqlFile(path: string): string {
  const bytes = readFileSync(path);
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[bytes.toString('hex', 0, 2)] ?? 'utf-8';
  const text = orUndefined(() => new TextDecoder(encoding, { fatal: true }).decode(bytes));
  if (text !== undefined && !text.includes('\0')) return text;
  throw SpecError.invalidValue(
    `${path} is not plain SQL in UTF-8, or in UTF-16 with a byte order mark: save it as UTF-8`,
  );
}

/**
 * Throws a SpecError at a command of psql, except for those that pg_dump writes around its output.
 *
 * @param endsStatement Selects the line comments that end a statement even without a semicolon.
 */
export function* statementsOf(
  sql: string,
  path: string,
  endsStatement?: (comment: string) => boolean,
): Generator<SqlStatement> {
  let [line, countedTo] = [1, 0];
  const lineAt = (index: number): number => {
    line += sql.slice(countedTo, index).match(/\r\n?|\n/g)?.length ?? 0;
    countedTo = index;
    return line;
  };
  let [start, depth, comments, previous] = [-1, 0, [] as string[], ''];
  let inBody = false;
  for (let at = 0; at <= sql.length; ) {
    const token = tokenAt(sql, at) ?? ';';
    const isCut = start !== -1 && depth === 0 && token.startsWith('--') && endsStatement?.(token.slice(2).trim());
    const text = isCut ? ';' : token;
    const word = text.toLowerCase();
    const from = at;
    if (!isCut) at += text.length;
    if (text.startsWith('\\') && !/^\\(?:un)?restrict\b/.test(text)) {
      throw SpecError.unsupported(
        `${path}:${lineAt(from)}: ${text.split(' ')[0]} is a command of psql, not SQL: remove it, or run psql with migrate`,
      );
    }
    if (text.startsWith('--') && start === -1) comments.push(text.slice(2).trim());
    if (/^(?:--|\\|\/\*|\s)/.test(text)) continue;
    // Semicolons also occur in the bodies of rules and of SQL functions.
    const isKeyword = inBody && previous !== '.' && previous !== 'as';
    const beginsBody = word === 'atomic' && previous === 'begin';
    if (word === '(' || beginsBody || (word === 'case' && isKeyword)) depth++;
    if (word === ')' || (word === 'end' && isKeyword)) depth = Math.max(0, depth - 1);
    inBody = beginsBody || (inBody && depth > 0);
    previous = word;
    if (text !== ';' && start === -1) start = from;
    if (text !== ';' || start === -1 || (depth > 0 && from < sql.length)) continue;
    const statement = { text: sql.slice(start, from), line: lineAt(start), comments };
    [start, depth, comments] = [-1, 0, []];
    if (!/^copy\b.*\bfrom\s+stdin\b/is.test(statement.text)) {
      yield statement;
      continue;
    }
    const first = at + (/^.*(?:\r\n?|\n)?/.exec(sql.slice(at))?.[0].length ?? 0);
    const length = `${sql.slice(first)}\n\\.`.search(/^\\\.\r?$/m);
    yield { ...statement, rows: sql.slice(first, first + length) };
    at = first + length + 2;
  }
}
