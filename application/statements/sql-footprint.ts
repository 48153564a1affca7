/** Finds the tables that SQL uses: with the parser if `loadSqlParser` has been called, and otherwise by keywords. */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { SqlProtocol } from '../../harness/recording/database-protocol.ts';
import { isSqlParserLoaded, queriesOfBlock } from '../sql/sql-parser.ts';
import { contentOf, isComment, isString, leadingWordsOf, splitQuery, tokensOf } from '../sql/sql-tokens.ts';
import { combined, type Footprint, resourcesOf, withoutResources } from './footprint.ts';
import { parsedFootprintOf } from './parsed-footprint.ts';
import { scannedFootprintOf } from './scanned-footprint.ts';
import { controlsOfStatement } from './transaction-control.ts';

const parsedLengthMax = 64 * 1024;
const cachedMax = 2000;

/** All runs of a search send the same statements, so each is parsed once on a thread. */
const cache = new Map<string, Footprint>();

/** Many drivers write the values into the SQL. */
const shapeOf = (sql: string): string =>
  tokensOf(sql)
    .map(({ text }) => (isComment(text) ? '' : isString(text) || /^\d/.test(text) ? '?' : text))
    .join(' ');

function footprintOfQuery(sql: string, protocol: SqlProtocol): Footprint {
  if (sql.length > parsedLengthMax) return scannedFootprintOf(sql, protocol);
  if (cache.size > cachedMax) cache.clear();
  const cached = (key: string, compute: () => Footprint): Footprint =>
    getOrInsert(cache, `${protocol} ${isSqlParserLoaded()} ${key}`, compute);
  return cached(`text ${sql}`, () =>
    cached(`shape ${shapeOf(sql)}`, () => parsedFootprintOf(sql, protocol) ?? scannedFootprintOf(sql, protocol)),
  );
}

const callOf = (name: string): Footprint => ({ verb: 'call', reads: [], writes: [`${name}()`] });

/** A block may also build statements as it runs, so it always counts as a write. */
function footprintOfBlock(sql: string, protocol: SqlProtocol): Footprint {
  // MySQL's DO is a SELECT without a result.
  const queries = queriesOfBlock(sql) ?? [sql.replace(/\bdo\b/i, 'SELECT')];
  const parts = queries.map((query) => footprintOfQuery(query, protocol));
  return { verb: 'call', ...resourcesOf([...parts, callOf('DO')]) };
}

const dataContainers = ['table', 'tables', 'schema', 'database', 'owned'];

/** Reads the SQL that one database receives. */
export class SqlFootprints {
  readonly #protocol: SqlProtocol;
  /** The statements of PREPARE, by name. An application uses the same names on all its connections. */
  readonly #prepared = new Map<string, Footprint>();

  constructor(protocol: SqlProtocol) {
    this.#protocol = protocol;
  }

  of(sql: string): Footprint {
    return combined(splitQuery(sql).map((statement) => this.#ofStatement(statement)));
  }

  #ofStatement(sql: string): Footprint {
    const [control] = controlsOfStatement(sql);
    if (control !== undefined) return withoutResources(control.action);
    const [first, name = ''] = leadingWordsOf(sql, 2).map((word) => word.toLowerCase());
    switch (first) {
      case 'do':
        return footprintOfBlock(sql, this.#protocol);
      case 'prepare':
        this.#prepared.set(name, this.#ofEmbedded(sql) ?? callOf(name));
        return withoutResources('other');
      case 'execute':
        return (name === 'immediate' ? this.#ofEmbedded(sql) : this.#prepared.get(name)) ?? callOf(name);
      case 'commit':
        return callOf('commit_prepared');
      case 'drop':
        return { ...withoutResources('drop'), ...(dataContainers.includes(name) && { empties: 'drop' }) };
      default:
        return footprintOfQuery(sql, this.#protocol);
    }
  }

  /** The embedded statement follows AS in PostgreSQL, and is a string in MySQL. */
  #ofEmbedded(sql: string): Footprint | undefined {
    const start = tokensOf(sql).find(({ text }) => isString(text) || text.toLowerCase() === 'as');
    if (start === undefined) return undefined;
    const { text, index } = start;
    return footprintOfQuery(isString(text) ? contentOf(text) : sql.slice(index + text.length), this.#protocol);
  }
}
