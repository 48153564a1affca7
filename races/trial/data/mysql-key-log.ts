/**
 * A table in which triggers record the keys of another table's written rows. The entries commit and roll back with those rows.
 *
 * A log must not make one of the application's sessions wait for another:
 *
 * - Each table has its own log, because LOCK TABLES also locks the tables that triggers write to.
 * - A log has no index, and no AUTO_INCREMENT column, whose lock would last until the end of a statement.
 * - A log is never empty, because MariaDB may lock an empty table for its first insert.
 */

import { createHash } from 'node:crypto';
import { isAccepted } from '../../../application/sql/mysql-client.ts';
import { keyLogPrefix } from '../../model/own-statements.ts';
import type { Column, Query, Table, Trigger } from './mysql-schema.ts';

/** The values of some columns of a row, each in hexadecimal, with commas between them. */
export type Key = string;

/** A table with more changed keys is compared as a whole. */
export const keysMax = 10_000;

export interface LoggedKeys {
  readonly written: readonly Key[];
  /** A subset of `written`. */
  readonly deleted: readonly Key[];
}

const textOf = (hex: string): string => Buffer.from(hex, 'hex').toString();

/** Returns undefined if a value's text may not find it again. For example, that of a TIMESTAMP depends on the session. */
function literalWriterOf({ type, charset, collation }: Column): ((hex: string) => string) | undefined {
  if (/^(?:(?:tiny|small|medium|big)?int|decimal)$/.test(type)) return textOf;
  if (/^(?:date|datetime|uuid)$/.test(type)) return (hex) => `'${textOf(hex)}'`;
  if (/^(?:var)?binary$/.test(type)) return (hex) => `x'${hex}'`;
  if (/^(?:var)?char$/.test(type)) return (hex) => `_${charset} x'${hex}' COLLATE ${collation}`;
  return undefined;
}

/**
 * Returns the clauses after a table's name that select at least the rows with one of these keys in these columns.
 * Without the hint, the server may scan a table whose statistics are older than its rows.
 */
export function filterByKeys({ indexes }: Table, columns: readonly Column[], keys: readonly Key[]): string {
  const conditions = columns.map((column, i) => {
    const values = new Set(keys.map((key) => key.split(',')[i]!));
    return `${column.name} IN (${[...values].map(literalWriterOf(column)!).join(', ')})`;
  });
  return `FORCE INDEX (${indexes.map(({ quotedId }) => quotedId).join(', ')}) WHERE ${conditions.join(' AND ')}`;
}

function usablePrefixOf(index: readonly Column[]): readonly Column[] {
  const end = index.findIndex((column) => column.isGenerated || literalWriterOf(column) === undefined);
  return end === -1 ? index : index.slice(0, end);
}

export class KeyLog {
  readonly table: Table;
  /** The columns of a key. They need not be unique, because all rows with a logged key are compared. */
  readonly columns: readonly Column[];
  readonly #name: string;
  readonly #triggers: readonly { readonly id: string; readonly event: string; readonly code: string }[];

  /**
   * Returns undefined if the table cannot have a log.
   *
   * @param referenced The columns whose updates may cascade to other rows.
   */
  static of(table: Table, referenced: readonly Column[]): KeyLog | undefined {
    const columns = table.indexes.map((index) => usablePrefixOf(index.columns)).find(({ length }) => length > 0);
    return columns && table.hasTransactions && !table.isVersioned ? new KeyLog(table, columns, referenced) : undefined;
  }

  private constructor(table: Table, columns: readonly Column[], referenced: readonly Column[]) {
    this.table = table;
    this.columns = columns;
    // The name changes with everything that the triggers and entries depend on.
    const definition = JSON.stringify([table.quotedName, columns, referenced]);
    const id = keyLogPrefix + createHash('sha256').update(definition).digest('hex').slice(0, 16);
    this.#name = `sys.${id}`;
    const insert = `INSERT INTO ${this.#name} VALUES`;
    const unchanged = referenced.map(({ name }) => `CAST(OLD.${name} AS BINARY) <=> CAST(NEW.${name} AS BINARY)`);
    const entries = {
      INSERT: `('write', ${this.keyOf('NEW.')})`,
      UPDATE: `('write', ${this.keyOf('OLD.')}), ('write', IF(${unchanged.join(' AND ') || 'TRUE'}, ${this.keyOf('NEW.')}, NULL))`,
      DELETE: `('delete', ${this.keyOf('OLD.')})`,
    };
    // ER_BAD_FIELD_ERROR: the application has renamed or dropped a column, and its writes must still succeed.
    const handler = `DECLARE EXIT HANDLER FOR 1054 ${insert} ('write', NULL)`;
    this.#triggers = Object.entries(entries).map(([event, values]) => ({
      id: `${id}_${event.toLowerCase()}`,
      event,
      code: `BEGIN ${handler}; ${insert} ${values}; END`,
    }));
  }

  /** Whether its triggers existed when the schema was read. They must run first, because an error in another would skip them. */
  get isInstalled(): boolean {
    return this.#triggers.every(({ id, event }) => firstAfter(event, this.table.triggers)?.id === id);
  }

  /** Returns an expression for a row's key. It is NULL if one of the columns is. */
  keyOf(qualifier = ''): string {
    return `CONCAT(${this.columns.map(({ name }) => `HEX(CONCAT(${qualifier}${name}))`).join(", ',', ")})`;
  }

  /** Resolves with false if the server refuses. */
  install(query: Query): Promise<boolean> {
    const { quotedDatabase, quotedName, triggers } = this.table;
    const others = triggers.filter(({ isOwn }) => !isOwn);
    const statements = [
      'SET lock_wait_timeout = 1 /*!80030 , sql_generate_invisible_primary_key = 0 */',
      `CREATE TABLE IF NOT EXISTS ${this.#name} (kind varchar(6), row_key text) ENGINE = InnoDB CHARACTER SET utf8mb4`,
      `INSERT INTO ${this.#name} VALUES ('start', '')`,
      ...this.#triggers.map(({ id, event, code }) => {
        const next = firstAfter(event, others);
        const order = next === undefined ? '' : `PRECEDES ${next.quotedId}`;
        return `CREATE TRIGGER ${quotedDatabase}.${id} AFTER ${event} ON ${quotedName} FOR EACH ROW ${order} ${code}`;
      }),
    ];
    return isAccepted(query(statements.join('; ')));
  }

  /** Removes the entries, unless an open transaction has some. Old entries only cost time. READ COMMITTED locks no gaps. */
  async clear(query: Query): Promise<void> {
    const isCleared = await isAccepted(
      query(`SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN; SELECT SUM(1) FROM ${this.#name} FOR UPDATE NOWAIT;
        DELETE FROM ${this.#name} WHERE kind <> 'start'; COMMIT`),
    );
    if (!isCleared) await query('ROLLBACK');
  }

  /** Resolves with undefined if any row may have changed. An entry without a key says so. */
  async read(query: Query): Promise<LoggedKeys | undefined> {
    const reading = query<{ kind: string; row_key: Key | null }>(
      `SELECT kind, row_key FROM ${this.#name} LIMIT ${keysMax + 1}`,
    );
    const entries = (await isAccepted(reading)) ? await reading : [];
    const isComplete = entries.length <= keysMax && entries.some(({ kind }) => kind === 'start');
    if (!isComplete || entries.some(({ row_key }) => row_key === null)) return undefined;
    const keysOf = (wanted: string): Key[] => entries.flatMap(({ kind, row_key }) => (kind === wanted ? row_key! : []));
    return { written: [...keysOf('write'), ...keysOf('delete')], deleted: keysOf('delete') };
  }
}

const firstAfter = (event: string, triggers: readonly Trigger[]): Trigger | undefined =>
  triggers.find(({ time }) => time === `AFTER ${event}`);
