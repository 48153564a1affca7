/**
 * Finds the columns into which SQL inserts its values.
 *
 * An INSERT without a column list does not name its columns. They are known if ftest prepared the table or saw its CREATE
 * TABLE. Otherwise every value that could be a secret is masked.
 */

import type { NameRule } from '../../harness/secrets/credential-names.ts';
import { cachedByText } from '../../harness/support/text-cache.ts';
import { isComment, isQuotedName, type SqlToken, tokensOf } from '../sql/sql-tokens.ts';

/** Whether each column holds credentials. Undefined if that is unknown. */
type Secrecy = readonly (boolean | undefined)[];

const tablesMax = 100_000;
/** The lists of columns that were seen for each name. */
const tables = new Map<string, readonly (readonly string[])[]>();

/** Records a table's columns in order. */
export function registerTable(name: string, columns: readonly string[]): void {
  const others = tables.get(name)?.filter((each) => String(each) !== String(columns)) ?? [];
  if (tables.has(name) || tables.size < tablesMax) tables.set(name, [...others, columns]);
}

/** If tables share a name, a position is shown only if it is harmless in all of them. */
function secrecyOfColumns(lists: readonly (readonly string[])[], isSecret: NameRule): Secrecy {
  return Array.from({ length: Math.max(0, ...lists.map(({ length }) => length)) }, (_, i) => {
    const names = lists.flatMap((list) => list[i] ?? []);
    return names.some(isSecret) || (names.length === lists.length ? false : undefined);
  });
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
  readonly column?: string | undefined;
}

function* readInsert(cursor: Cursor, isSecret: NameRule): Generator<InsertedToken> {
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
  const lists = columns ? [columns.map(([name]) => nameOf(name))] : (tables.get(table) ?? []);
  const names = lists.length === 1 ? lists[0]! : [];
  const secrecy = secrecyOfColumns(lists, isSecret);
  if (cursor.skip('overriding', 'system', 'user')) cursor.skip('value');
  if (cursor.skip('values', 'value')) {
    do {
      cursor.skip('row');
      for (const [i, value] of (cursor.group() ?? []).entries()) {
        for (const token of value)
          yield { ...token, isSecret: secrecy[i], hasColumnList: columns !== undefined, column: names[i] };
      }
    } while (cursor.skip(','));
  } else if (cursor.skip('select', 'with') && (secrecy.length === 0 || secrecy.some((each) => each !== false))) {
    // Any value of a query may end up in any column.
    let isInSelectList = true;
    for (const [i, value] of cursor.list().entries()) {
      for (const token of value) {
        isInSelectList &&= !/^(?:select|from|where|on|union|returning)$/i.test(token.text);
        yield { ...token, isSecret: undefined, hasColumnList: false, column: isInSelectList ? names[i] : undefined };
      }
    }
  }
}

/** The start of a table's definition, or of an INSERT with its column list if that is simple. */
const statementStart = /\btable\b|\b(?:insert|replace)\b(?:\s+into\s+[\w"`.]+\s*\(([\w\s"`,]+)\))?/gi;

/** Returns the names in the column list of each such start, or undefined for one without a simple list. */
const columnListsOf = cachedByText((sql) => [...sql.matchAll(statementStart)].map(([, list]) => list?.split(/\W+/)));

/** Most statements name only harmless columns, and splitting a large one into tokens is slow. */
const needsParsing = (sql: string, isSecret: NameRule): boolean =>
  columnListsOf(sql).some((columns) => columns?.some(isSecret) ?? true);

/** Also registers the tables that the statements define. */
export function* insertedTokensOf(sql: string, isSecret: NameRule): Generator<InsertedToken> {
  if (!needsParsing(sql, isSecret)) return;
  const cursor = new Cursor(sql);
  while (cursor.word !== undefined) {
    // REPLACE is also a function.
    if (cursor.skip('insert') || (cursor.skip('replace') && cursor.word !== '(')) yield* readInsert(cursor, isSecret);
    else if (cursor.skip('create')) readCreateTable(cursor);
    else if (cursor.skip('alter')) readAlterTable(cursor);
    else cursor.next();
  }
}
