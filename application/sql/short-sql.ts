/** Shortens SQL for people. Holds and I/O sites use the recorded text instead. */

import { shortened } from '../../harness/recording/program-steps.ts';
import { maskCredentials } from '../../harness/secrets/secrets.ts';
import { truncate } from '../../history/display.ts';
import { SqlOmissions } from './sql-omissions.ts';
import { ellipsis, SqlOutline } from './sql-outline.ts';
import { boundStatementOf } from './sql-parameters.ts';
import { syntaxTreeOf } from './sql-parser.ts';
import { startOfStatement } from './sql-tokens.ts';

const parsedLengthMax = 100_000;
/** A UUID in quotes fits. */
const valueLengthMax = 38;
/** The table, the condition, and locks may take this many times the desired length. */
const overflow = 2;

const statementStart = /^(?:select|insert|update|delete\s+from|replace\s+into|merge|with|call|begin)\b/i;
const lock =
  /^FOR (?:(?:NO KEY )?UPDATE|(?:KEY )?SHARE)(?: OF \w+(?:, \w+)*)?(?: NOWAIT| SKIP LOCKED)?|^LOCK IN SHARE MODE/i;

export const isSql = (text: string): boolean => statementStart.test(text.slice(startOfStatement(text)));

function shortToken(token: string): string {
  if (token.startsWith("'") && token.length > valueLengthMax) return `${truncate(token, valueLengthMax / 2)}'`;
  return token.replace(/^["`](\w+)["`]$/, '$1');
}

/** Cuts at a space. The start of the outermost condition and the locks survive. */
function cut(outline: SqlOutline, lengthMax: number): string {
  const { words } = outline;
  const textFrom = (start: number): string => outline.textOf([start, words.length]);
  const startOf = (text: string, length: number): string =>
    text.length <= length ? text : `${truncate(text, length).replace(/(?: …)? \S*$|…$/, '')} ${ellipsis}`;
  let whereAt = 0;
  while (whereAt < words.length && words[whereAt] !== 'where') whereAt = outline.after(whereAt);
  if (whereAt >= words.length && words.includes('where')) whereAt = words.lastIndexOf('where');
  const condition = startOf(textFrom(whereAt), lengthMax / overflow);
  const text = `${startOf(outline.textOf([0, whereAt]), lengthMax - condition.length)} ${condition}`.trim();
  const locks = words.flatMap(
    (word, at) => ((word === 'for' || word === 'lock') && lock.exec(textFrom(at))?.[0]) || [],
  );
  return [text, ...new Set(locks.filter((each) => !text.includes(each)))].join(' ');
}

/**
 * Masks a request and puts it on one line. SQL gets its parameters filled in, and is shortened by its structure if
 * `loadSqlParser` has been called. It may then be about twice as long as desired.
 *
 * @param keptColumns The first of these columns that the statement assigns is never left out.
 */
export function shortRequest(text: string, desiredLength: number, keptColumns: readonly string[] = []): string {
  if (text.length > parsedLengthMax || !isSql(text)) return shortened(text, desiredLength);
  // Masking comes first, because it needs the names that may be left out.
  const { sql, literals, unassigned } = boundStatementOf(maskCredentials(text));
  const outline = new SqlOutline(sql);
  outline.rewrite((token) => (/^\$\d/.test(token) && literals[Number(token.slice(1)) - 1]) || token);
  if (outline.textOf().length > desiredLength) {
    outline.rewrite(shortToken);
    const tree = syntaxTreeOf(sql);
    if (tree !== undefined) new SqlOmissions(outline, tree).shortenTo(desiredLength, keptColumns);
  }
  const [whole, lengthMax] = [outline.textOf(), overflow * desiredLength];
  const statement = whole.length <= lengthMax ? whole : cut(outline, lengthMax);
  return unassigned === undefined ? statement : `${statement} ${shortened(unassigned, valueLengthMax)}`;
}
