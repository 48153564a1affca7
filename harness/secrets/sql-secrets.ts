/**
 * Masks the values that SQL statements give to columns such as `password`.
 *
 * An INSERT without a column list does not name its columns. They are known if ftest prepared the table or saw its CREATE
 * TABLE. Otherwise every value that could be a secret is masked.
 */

import { isComment, isQuotedName, isString, type SqlToken, tokensOf } from '../sql/sql-tokens.ts';
import { couldBeSecret, isCredentialName, maskCredentials, secretMask } from './secrets.ts';

/** Whether each column holds credentials. Undefined if that is unknown. */
type Secrecy = readonly (boolean | undefined)[];

const tablesMax = 100_000;
const tables = new Map<string, Secrecy>();

/** Records a table's columns in order. If tables share a name, a position is shown only if it is harmless in all of them. */
export function registerTable(name: string, columns: readonly string[]): void {
  const added: Secrecy = columns.map(isCredentialName);
  const known = tables.get(name) ?? added;
  const merged = Array.from({ length: Math.max(known.length, added.length) }, (_, i) =>
    known[i] === added[i] ? known[i] : known[i] || added[i] || undefined,
  );
  if (tables.has(name) || tables.size < tablesMax) tables.set(name, merged);
}

const nameOf = (token: SqlToken | undefined): string =>
  token !== undefined && isQuotedName(token.text) ? token.text.slice(1, -1) : (token?.text ?? '');

/** A position in the tokens of some statements. */
class Cursor {
  readonly #tokens: readonly SqlToken[];
  #at = 0;

  constructor(sql: string) {
    this.#tokens = tokensOf(sql).filter(({ text }) => !isComment(text));
  }

  /** The next token in lower case, or undefined at the end. */
  get word(): string | undefined {
    return this.#tokens[this.#at]?.text.toLowerCase();
  }

  next(): SqlToken | undefined {
    return this.#tokens[this.#at++];
  }

  /** Skips any of these words, and returns whether there was one. */
  skip(...words: readonly string[]): boolean {
    const from = this.#at;
    while (words.includes(this.word ?? '')) this.#at++;
    return this.#at > from;
  }

  /** Reads the name of a table, and returns it without its schema. */
  table(): string {
    let token = this.next();
    while (this.skip('.')) token = this.next();
    return isQuotedName(token?.text ?? '') ? nameOf(token) : nameOf(token).toLowerCase();
  }

  /** Reads expressions that commas separate, up to the end of the statement or past a closing parenthesis. */
  list(): SqlToken[][] {
    const items: SqlToken[][] = [[]];
    let depth = 0;
    for (let token = this.next(); token !== undefined && token.text !== ';'; token = this.next()) {
      if (token.text === '(' || token.text === '[') depth++;
      if (token.text === ')' || token.text === ']') depth--;
      if (depth < 0) break;
      if (token.text === ',' && depth === 0) items.push([]);
      else items.at(-1)?.push(token);
    }
    return items;
  }

  /** Reads a list in parentheses, if one follows. */
  group(): SqlToken[][] | undefined {
    if (this.word !== '(') return undefined;
    this.next();
    return this.list();
  }
}

function readCreateTable(cursor: Cursor): void {
  cursor.skip('temp', 'temporary', 'unlogged');
  if (!cursor.skip('table')) return;
  cursor.skip('if', 'not', 'exists');
  const table = cursor.table();
  const columns = (cursor.group() ?? [])
    // In MySQL, an index is defined among the columns.
    .filter(
      ([first, ...rest]) =>
        !(
          /^(?:key|index)$/i.test(first?.text ?? '') &&
          rest.at(-1)?.text === ')' &&
          !/^\d/.test(rest.at(-2)?.text ?? '')
        ),
    )
    .map(([first]) => first)
    .filter(
      (first) => !/^(?:constraint|primary|unique|check|foreign|exclude|fulltext|spatial)$/i.test(first?.text ?? ''),
    )
    .map(nameOf);
  const hasOtherColumns = cursor.word === 'inherits' || columns.some((name) => /^like$/i.test(name));
  registerTable(table, hasOtherColumns ? [] : columns);
}

function readAlterTable(cursor: Cursor): void {
  if (!cursor.skip('table')) return;
  cursor.skip('if', 'exists', 'only');
  const table = cursor.table();
  if (
    cursor
      .list()
      .some(
        ([action, ...rest]) =>
          /^(?:drop|rename|change)$/i.test(nameOf(action)) || rest.some(({ text }) => /^(?:after|first)$/i.test(text)),
      )
  )
    registerTable(table, []);
}

/** A token of a value that a statement inserts. */
interface InsertedToken extends SqlToken {
  readonly isSecret: boolean | undefined;
  readonly hasColumnList: boolean;
}

function* readInsert(cursor: Cursor): Generator<InsertedToken> {
  cursor.skip('low_priority', 'high_priority', 'delayed', 'ignore');
  // The INSERT of a MERGE names no table, and MySQL needs no INTO.
  const table =
    cursor.skip('into') || !/^(?:\(|values|default|overriding)$/.test(cursor.word ?? '(') ? cursor.table() : '';
  if (cursor.skip('as')) cursor.next();
  const columns = cursor.group();
  // The parentheses may also enclose the query.
  if (/^(?:select|with|values)$/i.test(columns?.[0]?.[0]?.text ?? '')) {
    for (const token of columns?.flat() ?? []) yield { ...token, isSecret: undefined, hasColumnList: false };
    return;
  }
  const secrecy = columns?.map(([name]) => isCredentialName(nameOf(name))) ?? tables.get(table) ?? [];
  if (cursor.skip('overriding', 'system', 'user')) cursor.skip('value');
  if (cursor.skip('values', 'value')) {
    do {
      cursor.skip('row');
      for (const [i, value] of (cursor.group() ?? []).entries()) {
        for (const token of value) yield { ...token, isSecret: secrecy[i], hasColumnList: columns !== undefined };
      }
    } while (cursor.skip(','));
  } else if (cursor.skip('select', 'with') && (secrecy.length === 0 || secrecy.some((each) => each !== false))) {
    // Any value of a query may end up in any column.
    for (const token of cursor.list().flat()) yield { ...token, isSecret: undefined, hasColumnList: false };
  }
}

/** The start of a table's definition, or of an INSERT with its column list if that is simple. */
const statementStart = /\btable\b|\b(?:insert|replace)\b(?:\s+into\s+[\w"`.]+\s*\(([\w\s"`,]+)\))?/gi;

/** Most statements name only harmless columns, and splitting a large one into tokens is slow. */
const needsParsing = (sql: string): boolean =>
  [...sql.matchAll(statementStart)].some(([, columns]) => columns?.split(/\W+/).some(isCredentialName) ?? true);

/** Also registers the tables that the statements define. */
function* insertedTokensOf(sql: string): Generator<InsertedToken> {
  if (!needsParsing(sql)) return;
  const cursor = new Cursor(sql);
  while (cursor.word !== undefined) {
    // REPLACE is also a function.
    if (cursor.skip('insert') || (cursor.skip('replace') && cursor.word !== '(')) yield* readInsert(cursor);
    else if (cursor.skip('create')) readCreateTable(cursor);
    else if (cursor.skip('alter')) readAlterTable(cursor);
    else cursor.next();
  }
}

const comparison = /\b(\w+)["`]?\s*=\s*(?:\w+\(|binary\s+)?\$(\d+)/gi;

/** A column and a string that follows a function or a prefix, as in `MD5('…')` and `_binary'…'`. `maskCredentials` misses it. */
const wrappedString = /(\b(\w+)["`]?\s*=\s*(?:\w+\(\s*|(?:_\w+|binary)\s*|[enx]))'(?:[^']|'')*'/gi;

/** A column and the strings or parameters of its IN list. */
const valueList = /\b(\w+)["`]?\s+(?:not\s+)?in\s*\(((?:'[^']*'|[\s,$\d])+)/gi;

const maskWrappedStrings = (sql: string): string =>
  sql
    .replace(wrappedString, (whole, start, column) => (isCredentialName(column) ? `${start}'${secretMask}'` : whole))
    .replace(valueList, (whole, column) =>
      isCredentialName(column) ? whole.replace(/(?:'[^']*')+/g, `'${secretMask}'`) : whole,
    );

/** Returns the statement and its parameters, without the values for columns such as `password`. */
export function statementText(sql: string, parameters: readonly string[] = []): string {
  const secretParameters = new Set<number>();
  for (const [, column = '', number] of sql.matchAll(comparison)) {
    if (isCredentialName(column)) secretParameters.add(Number(number));
  }
  for (const [, column = '', list = ''] of sql.matchAll(valueList)) {
    if (!isCredentialName(column)) continue;
    for (const [, number] of list.matchAll(/\$(\d+)/g)) secretParameters.add(Number(number));
  }
  let masked = '';
  let copiedTo = 0;
  for (const { text, index, isSecret, hasColumnList } of insertedTokensOf(sql)) {
    if (/^\$\d/.test(text)) {
      const number = Number(text.slice(1));
      if (isSecret ?? couldBeSecret(parameters[number - 1] ?? '')) secretParameters.add(number);
    } else if (isString(text) && (isSecret ?? couldBeSecret(text.slice(1, -1)))) {
      // The quotes keep the name of the I/O site independent of the value, and of which tables are known.
      masked += sql.slice(copiedTo, index) + (hasColumnList ? secretMask : `'${secretMask}'`);
      copiedTo = index + text.length;
    }
  }
  const shown = parameters.map((value, i) => (secretParameters.has(i + 1) ? secretMask : value));
  return `${maskWrappedStrings(masked + sql.slice(copiedTo))}${shown.length === 0 ? '' : ` [${shown.join(', ')}]`}`;
}

const maskUnnamed = (value: string): string => (couldBeSecret(value) ? secretMask : value);

/** Masks the values that an error of MySQL quotes. A syntax error quotes the rest of the statement, without its column names. */
export const maskMysqlError = (message: string): string =>
  message
    .replace(
      /(?<=^Duplicate entry ').*(?=' for key '(.*)'$)|(?<= value: ').*(?=' for column (.*) at row)/s,
      (value, key, column) =>
        (key ?? column)
          .split(/[^\w]+/)
          .some((name: string) => isCredentialName(name.replace(/_(?:key|uniq\w*|idx|index)$/, '')))
          ? secretMask
          : value,
    )
    .replace(/(?<= to use near ').*(?=' at line \d+$)/s, (rest) => rest.replace(/['"].*/s, '…'));

/** Masks the statements and rows that PostgreSQL quotes in its log after an error. Other lines are unchanged. */
export class PostgresLogMask {
  #isInStatement = false;

  mask(line: string): string {
    // The further lines of a statement start with a tab. They may lack the names of the columns.
    if (this.#isInStatement && line.startsWith('\t')) {
      return maskCredentials(line).replace(/'((?:[^']|'')*)'/g, (_, value) => `'${maskUnnamed(value)}'`);
    }
    this.#isInStatement = / (?:STATEMENT: |LOG: {2}statement:) /.test(line);
    if (this.#isInStatement) return maskCredentials(statementText(line));
    if (!/detail: /i.test(line)) return line;
    return line
      .replace(/(?<=Failing row contains \().*(?=\))/, (row) => row.split(', ').map(maskUnnamed).join(', '))
      .replace(/Key \((.*?)\)=\(.*\)/, (key, columns: string) =>
        columns.split(/\W+/).some(isCredentialName) ? `Key (${columns})=(${secretMask})` : key,
      );
  }
}
