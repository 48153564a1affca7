/** Splits a SQL file into statements, as the client `mysql` does. It also recognizes a routine's body without DELIMITER. */

import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { mysqlTokenAt } from './mysql-syntax.ts';
import type { SqlStatement } from './sql-statements.ts';

const delimiterCommand = /delimiter[ \t]+(\S+)[^\r\n]*/iy;
const routineStart = /^create\s[^(]*?\b(?:trigger|procedure|function|event)\s/i;
/** These follow an END that closes neither a BEGIN nor a CASE. */
const endOfOtherBlock = /\s+(?:if|loop|while|repeat|for)\b/iy;

/** The server runs a comment that starts with `!`. MariaDB's dumps start with one that is meant for its client. */
const isIgnored = (token: string): boolean => /^(?:\s|#|--|\/\*(?!M?!)|\/\*M?!999999)/.test(token);

function matchAt(pattern: RegExp, sql: string, index: number): RegExpExecArray | null {
  pattern.lastIndex = index;
  return pattern.exec(sql);
}

/**
 * Throws a SpecError at a command of the client other than DELIMITER.
 *
 * @param endsStatement Selects the line comments that end a statement even without a delimiter.
 */
export function* mysqlStatementsOf(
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
  let [delimiter, start, depth, previous] = [';', -1, 0, ''];
  let comments: string[] = [];
  for (let at = 0; at <= sql.length; ) {
    const command = start === -1 ? matchAt(delimiterCommand, sql, at) : null;
    if (command !== null) {
      delimiter = command[1]!;
      at += command[0].length;
      continue;
    }
    const whole = mysqlTokenAt(sql, at) ?? '';
    // A delimiter such as $$ may directly follow a word.
    const token = /^[\p{L}\d_]/u.test(whole) ? whole.split(delimiter)[0] || whole : whole;
    const comment = token.startsWith('--') ? token.slice(2).trim() : undefined;
    const isDelimiter = depth === 0 && sql.startsWith(delimiter, at);
    if (start !== -1 && (isDelimiter || at === sql.length || (comment !== undefined && endsStatement?.(comment)))) {
      yield { text: sql.slice(start, at), line: lineAt(start), comments };
      [start, depth, comments] = [-1, 0, []];
      continue;
    }
    const from = at;
    at += isDelimiter ? delimiter.length : token.length || 1;
    if (comment !== undefined && start === -1) comments.push(comment);
    if (isDelimiter || token === '' || isIgnored(token)) continue;
    const word = token.toLowerCase();
    if (start === -1 && (word === 'source' || word === '\\')) {
      throw SpecError.unsupported(
        `${path}:${lineAt(from)}: ${/\S+/.exec(sql.slice(from))![0]} is a command of the client mysql, not SQL: remove it, or run mysql with migrate`,
      );
    }
    if (start === -1) start = from;
    const isKeyword = delimiter === ';' && previous !== '.';
    if (isKeyword && word === 'begin' && (depth > 0 || routineStart.test(sql.slice(start, from)))) depth++;
    if (isKeyword && word === 'case' && depth > 0 && previous !== 'end') depth++;
    if (isKeyword && word === 'end' && depth > 0 && matchAt(endOfOtherBlock, sql, at) === null) depth--;
    previous = word;
  }
}
