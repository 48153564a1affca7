/**
 * Finds the changes in MySQL or MariaDB. One session keeps a snapshot, and another sees the present. If it is known which rows
 * of a table may have changed, both read those. Otherwise the server hashes the table in both, and only the parts with different
 * hashes are read. A table without transactions, as with MyISAM, is copied.
 */

import {
  connectMysql,
  exactValues,
  type MysqlClient,
  mysqlErrorNumberOf,
} from '../../../application/sql/mysql-client.ts';
import { groupBy } from '../../../checkers/group-by.ts';
import { ownStatementTag } from '../../model/own-statements.ts';
import type { Change, Row } from '../../serial/outcome.ts';
import { MysqlBarrier } from './mysql-barrier.ts';
import { CandidateWatch } from './mysql-candidates.ts';
import { MysqlCounters } from './mysql-counters.ts';
import { inBatches, type Query, readSchema, type Schema, type Table } from './mysql-schema.ts';
import type { Store } from './store.ts';

/** ER_TABLE_DEF_CHANGED: the table was created, emptied, or rebuilt after the snapshot. */
const newerThanSnapshot = 1412;

/** MySQL 8 would otherwise report day-old counters. MariaDB ignores that comment. */
const sessionSettings = `SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ;
  SET sql_mode = '', time_zone = '+00:00', lock_wait_timeout = 60, wait_timeout = 2000000, foreign_key_checks = 0,
    innodb_lock_wait_timeout = 1 /*!80003 , information_schema_stats_expiry = 0, max_execution_time = 0 */
    /*M! , in_predicate_conversion_threshold = 0, max_statement_time = 0, idle_transaction_timeout = 0, check_constraint_checks = 0 */`;

/** MySQL's QUOTE would refuse bytes that are not UTF-8. */
const hashOf = ({ columns }: Table): string =>
  `SHA2(CONCAT_WS(',', ${columns.map(({ value }) => `IFNULL(HEX(CAST(${value} AS BINARY)), '-')`).join(', ')}), 256)`;

/** A sum, unlike XOR, notices two equal rows. */
const digestOf = (table: Table): string =>
  `CONCAT_WS(' ', COUNT(*), SUM(CAST(CONV(RIGHT(${hashOf(table)}, 15), 16, 10) AS UNSIGNED)))`;

/** Divides a table's rows into 256 parts. */
const partOf = (table: Table): string => `LEFT(${hashOf(table)}, 2)`;

const selectRows = (table: Table): string =>
  `SELECT ${table.columns.map(({ name, value }) => `${value} AS ${name}`).join(', ')} FROM ${table.quotedName}`;

const queryOf =
  (client: MysqlClient): Query =>
  (sql) =>
    client.rowsOf(`/* ${ownStatementTag} */ ${sql}`);

/** Treats a table that is newer than the snapshot as empty. */
const orNoRows = <Result>(rows: Promise<Result[]>): Promise<Result[]> =>
  rows.catch((error) => (mysqlErrorNumberOf(error) === newerThanSnapshot ? [] : Promise.reject(error)));

/** Resolves with a digest for each table, or with undefined for one that is newer than the snapshot. */
async function digestsOf(query: Query, tables: readonly Table[]): Promise<readonly (string | undefined)[]> {
  const digests: (string | undefined)[] = [];
  for (const some of inBatches(tables)) {
    const selects = some.map((table, i) => `SELECT ${i} AS i, ${digestOf(table)} AS digest FROM ${table.quotedName}`);
    const rows = await orNoRows(query<{ digest: string }>(`${selects.join(' UNION ALL ')} ORDER BY i`));
    if (rows.length > 0 || some.length === 1) digests.push(...some.map((_, i) => rows[i]?.digest));
    else for (const table of some) digests.push(...(await digestsOf(query, [table])));
  }
  return digests;
}

/** Pairs rows by their primary key. Without one, a changed row counts as deleted and inserted. */
function changesBetween(table: Table, before: readonly Row[], after: readonly Row[]): readonly Change[] {
  const unmatched = groupBy(before, (row) => JSON.stringify(row));
  const added = after.filter((row) => (unmatched.get(JSON.stringify(row)) as Row[] | undefined)?.pop() === undefined);
  const changes = new Map<unknown, Change>();
  const add = (side: 'before' | 'after', row: Row): void => {
    const key = table.key.length === 0 ? undefined : JSON.stringify(table.key.map((column) => row[column]));
    changes.set(key ?? row, { ...changes.get(key), table: table.name, ...(key && { key }), [side]: row });
  };
  for (const row of [...unmatched.values()].flat()) add('before', row);
  for (const row of added) add('after', row);
  return [...changes.values()];
}

interface Copy {
  readonly digest: string | undefined;
  readonly rows: readonly Row[];
}

export class MysqlStore implements Store {
  readonly sequences: MysqlCounters;
  readonly barrier: MysqlBarrier;
  readonly #past: Query;
  readonly #present: Query;
  readonly #candidates: CandidateWatch;
  #schema: Schema | undefined;
  /** The marked rows of the tables without transactions, by quoted name. */
  #copies = new Map<string, Copy>();

  static async open(url: string, signal: AbortSignal): Promise<MysqlStore> {
    const connect = async (): Promise<Query> => {
      const query = queryOf(await connectMysql(url, signal, exactValues));
      await query(sessionSettings);
      return query;
    };
    const store = new MysqlStore(await connect(), await connect(), connect);
    await store.sequences.disableCaches();
    // This creates the key logs and fills the server's caches, which a checkpoint then includes.
    await store.mark();
    await store.changes();
    return store;
  }

  private constructor(past: Query, present: Query, connect: () => Promise<Query>) {
    this.#past = past;
    this.#present = present;
    this.#candidates = new CandidateWatch(past, present, () => this.#readSchema());
    this.sequences = new MysqlCounters(present, () => this.#readSchema());
    this.barrier = new MysqlBarrier(present, connect, () => this.#readSchema());
  }

  get schemas(): NonNullable<Store['schemas']> {
    return this.#schema === undefined ? [] : [this.#schema.columns];
  }

  get idColumns(): Store['idColumns'] {
    return this.#schema?.idColumns ?? {};
  }

  /** A snapshot takes no lock until it reads a table. */
  async mark(): Promise<void> {
    const schema = await this.#readSchema();
    const tables = schema.tables.filter(({ hasTransactions }) => !hasTransactions);
    await this.#candidates.start(schema);
    await this.#past('START TRANSACTION WITH CONSISTENT SNAPSHOT');
    this.#copies = await this.#currentCopiesOf(tables);
  }

  async changes(): Promise<readonly Change[]> {
    await this.#present('START TRANSACTION WITH CONSISTENT SNAPSHOT');
    const schema = await this.#readSchema();
    const tables = schema.tables.filter(({ hasTransactions }) => hasTransactions);
    const others = schema.tables.filter(({ hasTransactions }) => !hasTransactions);
    const candidatesIn = await this.#candidates.find(schema);
    const scanned = tables.filter((table) => candidatesIn(table) === 'all');
    const [before, after] = [await digestsOf(this.#past, scanned), await digestsOf(this.#present, scanned)];
    const differing = new Set(scanned.filter((_, i) => before[i] !== after[i]));
    const changes: (readonly Change[])[] = [];
    for (const table of tables) {
      const candidates = candidatesIn(table);
      if (typeof candidates === 'object') changes.push(await this.#changesAmong(table, candidates.filter));
      else if (differing.has(table)) changes.push(await this.#changesIn(table));
    }
    const copies = await this.#currentCopiesOf(others);
    for (const table of others) {
      const [marked, current] = [this.#copies.get(table.quotedName), copies.get(table.quotedName)!];
      if (marked !== current) changes.push(changesBetween(table, marked?.rows ?? [], current.rows));
    }
    this.#copies = copies;
    // The transactions now have locks that would block a change of the schema.
    for (const query of [this.#past, this.#present]) await query('ROLLBACK');
    return changes.flat();
  }

  async #readSchema(): Promise<Schema> {
    this.#schema = await readSchema(this.#present, this.#schema);
    return this.#schema;
  }

  /** While it is tempting to hash rows that are selected by key, MySQL then misses some, such as those with ZEROFILL keys. */
  async #changesAmong(table: Table, filter: string): Promise<readonly Change[]> {
    const sql = `${selectRows(table)} ${filter}`;
    return changesBetween(table, await orNoRows(this.#past<Row>(sql)), await orNoRows(this.#present<Row>(sql)));
  }

  async #changesIn(table: Table): Promise<readonly Change[]> {
    const partsIn = async (query: Query): Promise<ReadonlyMap<string, string>> => {
      const sql = `SELECT ${partOf(table)} AS ftest_part, ${digestOf(table)} AS digest FROM ${table.quotedName} GROUP BY 1`;
      const rows = await orNoRows(query<{ ftest_part: string; digest: string }>(sql));
      return new Map(rows.map((row) => [row.ftest_part, row.digest]));
    };
    const [before, after] = [await partsIn(this.#past), await partsIn(this.#present)];
    const parts = [...new Set([...before.keys(), ...after.keys()])].filter(
      (part) => before.get(part) !== after.get(part),
    );
    if (parts.length === 0) return [];
    return this.#changesAmong(table, `WHERE ${partOf(table)} IN ('${parts.join("', '")}')`);
  }

  /** Reads only the tables that differ from their latest copies. */
  async #currentCopiesOf(tables: readonly Table[]): Promise<Map<string, Copy>> {
    const digests = await digestsOf(this.#present, tables);
    const copies = new Map<string, Copy>();
    for (const [i, table] of tables.entries()) {
      const [latest, digest] = [this.#copies.get(table.quotedName), digests[i]];
      const isCurrent = latest !== undefined && latest.digest === digest;
      copies.set(table.quotedName, isCurrent ? latest : { digest, rows: await this.#present<Row>(selectRows(table)) });
    }
    return copies;
  }
}
