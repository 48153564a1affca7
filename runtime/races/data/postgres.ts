/**
 * Finds the changes in PostgreSQL without copying its data. One session keeps a snapshot, and later lists the row versions
 * that some transaction has deleted, replaced, or locked. Another lists the current ones.
 */

import { parseJson } from '../../../checkers/serial/exact-json.ts';
import { type IdColumn, sequenceRange } from '../../../checkers/serial/generated-values.ts';
import type { Row } from '../../../checkers/serial/outcome.ts';
import type { KeyedChange } from '../../../harness/races/trial.ts';
import { connectPostgres, type PostgresClient } from '../../../harness/sql/postgres-client.ts';
import { ownStatementTag, type Sequences, type Store } from './store.ts';

interface Table {
  readonly name: string;
  readonly quotedName: string;
  readonly key: readonly string[] | null;
}

interface RowVersion {
  readonly table: number;
  readonly location: string;
  readonly isRecent: boolean;
  readonly json: string;
}

const nameOf = (oid: string): string => `replace(coalesce(pg_partition_root(${oid}), ${oid}::regclass)::text, '"', '')`;

const userTables = `pg_class WHERE relkind = 'r' AND relpersistence <> 't'
  AND relnamespace NOT IN ('pg_catalog'::regnamespace, 'information_schema'::regnamespace)`;

const tablesQuery = `SELECT ${nameOf('oid')} AS name, oid::regclass::text AS "quotedName",
    (SELECT json_agg(attname) FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY(indkey)
      WHERE indrelid = pg_class.oid AND indisprimary) AS key
  FROM ${userTables} ORDER BY 2`;

/** Foreign keys come last, so that they win if a column is both. */
const idColumnsQuery = `SELECT ${nameOf('conrelid')} || '.' || attname AS place, contype = 'p' AS "isPrimaryKey",
    ${nameOf('coalesce(nullif(confrelid, 0), conrelid)')} AS table
  FROM pg_constraint JOIN pg_attribute ON attrelid = conrelid AND ARRAY[attnum] = conkey
  WHERE contype IN ('p', 'f') AND atttypid IN ('int2'::regtype, 'int4'::regtype, 'int8'::regtype) ORDER BY contype DESC`;

const sequencesView = `(SELECT format('%I.%I', schemaname, sequencename) AS name, last_value, max_value,
    coalesce(last_value, start_value - 1) AS reached FROM pg_sequences WHERE increment_by > 0) AS sequences`;

/** PostgreSQL plans a long UNION in quadratic time. */
const tablesPerQuery = 50;

async function rowsOf<Result>(client: PostgresClient, sql: string, values: unknown[] = []): Promise<Result[]> {
  const results = await client.query(`/* ${ownStatementTag} */ ${sql}`, values);
  return [results].flat().flatMap(({ rows }) => rows);
}

export class PostgresStore implements Store, Sequences {
  idColumns: Store['idColumns'] = {};
  readonly sequences = this;
  readonly #past: PostgresClient;
  readonly #present: PostgresClient;
  #tables: readonly Table[] = [];
  /** Changes whenever a table is created or dropped. */
  #schemaVersion: string | undefined;
  /** The oldest transaction that the snapshot may not see. Undefined if there is no snapshot. */
  #horizon: string | undefined;

  static async open(url: string, signal: AbortSignal): Promise<PostgresStore> {
    const store = new PostgresStore(await connectPostgres(url, signal), await connectPostgres(url, signal));
    for (const client of [store.#past, store.#present])
      await rowsOf(
        client,
        'SET idle_in_transaction_session_timeout = 0; SET statement_timeout = 0; SET lock_timeout = 60000',
      );
    // This fills the sessions' caches, which a checkpoint then includes.
    await store.mark();
    await store.changes();
    return store;
  }

  private constructor(past: PostgresClient, present: PostgresClient) {
    this.#past = past;
    this.#present = present;
  }

  async mark(): Promise<void> {
    const [snapshot] = await rowsOf<{ horizon: string }>(
      this.#past,
      `${this.#horizon === undefined ? '' : 'ROLLBACK;'} BEGIN ISOLATION LEVEL REPEATABLE READ;
      SELECT txid_snapshot_xmin(txid_current_snapshot()) AS horizon`,
    );
    this.#horizon = snapshot?.horizon;
  }

  async changes(): Promise<readonly KeyedChange[]> {
    await rowsOf(this.#present, 'BEGIN ISOLATION LEVEL REPEATABLE READ');
    await this.#readSchema();
    // In this order, a version that both snapshots see and the first list has is in the second list too.
    const before = await this.#versionsIn(this.#past);
    const after = await this.#versionsIn(this.#present);
    this.#horizon = undefined;
    const changes = new Map<string, KeyedChange>();
    const add = (side: 'before' | 'after', { table, location, json }: RowVersion): void => {
      const { name, key: columns } = this.#tables[table] as Table;
      const row = parseJson(json) as Row;
      const key = columns && JSON.stringify(columns.map((column) => row[column]));
      const id = `${name} ${key ?? `${table} ${location}`}`;
      changes.set(id, { ...changes.get(id), table: name, ...(key && { key }), [side]: row });
    };
    for (const [id, version] of before) if (!after.has(id)) add('before', version);
    for (const [id, version] of after) if (version.isRecent && !before.has(id)) add('after', version);
    return [...changes.values()];
  }

  async read(): Promise<Readonly<Record<string, string>>> {
    const sql = `SELECT name, last_value AS value FROM ${sequencesView} WHERE last_value IS NOT NULL`;
    const rows = await rowsOf<{ name: string; value: string }>(this.#present, sql);
    return Object.fromEntries(rows.map(({ name, value }) => [name, value]));
  }

  async advanceTo(values: Readonly<Record<string, string>>): Promise<void> {
    const sql = `SELECT setval(name, value::int8) FROM ${sequencesView} JOIN json_each_text($1) ON key = name
      WHERE reached < value::int8`;
    await rowsOf(this.#present, sql, [JSON.stringify(values)]);
  }

  async moveToRange(offset: number): Promise<void> {
    const { start, perSequence, sequences } = sequenceRange;
    const sql = `SELECT count(setval(name, ${start + offset} + ${perSequence} * (number % ${sequences})))
      FROM (SELECT *, row_number() OVER (ORDER BY name) AS number FROM ${sequencesView}) AS numbered
      WHERE reached < ${start} AND max_value > ${start + sequences * perSequence}`;
    await rowsOf(this.#present, sql);
  }

  async #readSchema(): Promise<void> {
    const [schema] = await rowsOf<{ version: string }>(
      this.#present,
      `SELECT sum(oid::int8) AS version FROM ${userTables}`,
    );
    if (schema?.version === this.#schemaVersion) return;
    this.#schemaVersion = schema?.version;
    this.#tables = await rowsOf(this.#present, tablesQuery);
    const columns = await rowsOf<IdColumn & { place: string }>(this.#present, idColumnsQuery);
    this.idColumns = Object.fromEntries(columns.map(({ place, ...column }) => [place, column]));
  }

  /** Ends the session's transaction, and thereby its locks. */
  async #versionsIn(client: PostgresClient): Promise<ReadonlyMap<string, RowVersion>> {
    const isRecent = `xmin::text::int8 >= ${this.#horizon}`;
    // xmax may also number a group of transactions. The check of a foreign key sets it for ever.
    const mayBeGone = `xmax::text::int8 NOT BETWEEN mxid_age('1') + 2 AND ${this.#horizon} - 1`;
    const selects = this.#tables.map(
      ({ quotedName }, index) => `${index % tablesPerQuery === 0 ? ';' : 'UNION ALL'}
        SELECT ${index} AS table, ctid::text || xmin AS location, ${isRecent} AS "isRecent", to_json(ftest_row)::text AS json
        FROM ONLY ${quotedName} AS ftest_row WHERE (NOT xmax = 0 AND ${mayBeGone}) OR ${isRecent}`,
    );
    const versions = await rowsOf<RowVersion>(client, `${selects.join(' ')}; ROLLBACK`);
    return new Map(versions.map((version) => [`${version.table} ${version.location}`, version]));
  }
}
