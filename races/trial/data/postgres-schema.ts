/** Reads the tables and keys of a PostgreSQL database. */

import type { TableColumns } from '../../model/queues.ts';
import type { IdColumn } from '../../serial/generated-values.ts';
import type { Query } from './postgres-session.ts';
import type { OmittedData } from './store.ts';

export interface Table {
  readonly name: string;
  readonly quotedName: string;
  readonly key: readonly string[] | null;
  readonly columns: readonly string[] | null;
}

export interface Schema {
  /** Changes whenever a table is created, dropped, or renamed. */
  readonly version: string | undefined;
  readonly tables: readonly Table[];
  readonly columns: TableColumns;
  readonly idColumns: Readonly<Record<string, IdColumn>>;
}

const nameOf = (oid: string): string => `replace(coalesce(pg_partition_root(${oid}), ${oid}::regclass)::text, '"', '')`;

const userTables = `pg_class WHERE relkind = 'r' AND relpersistence <> 't'
  AND relnamespace NOT IN ('pg_catalog'::regnamespace, 'information_schema'::regnamespace)`;

const tablesQuery = `SELECT ${nameOf('oid')} AS name, oid::regclass::text AS "quotedName",
    (SELECT json_agg(attname) FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY(indkey[:indnkeyatts - 1])
      WHERE indrelid = pg_class.oid AND indisprimary) AS key,
    (SELECT json_agg(attname) FROM pg_attribute WHERE attrelid = pg_class.oid AND attnum > 0) AS columns
  FROM ${userTables} ORDER BY 2`;

/** Foreign keys come last, so that they win if a column is both. */
const idColumnsQuery = `SELECT ${nameOf('conrelid')} || '.' || attname AS place, contype = 'p' AS "isPrimaryKey",
    ${nameOf('coalesce(nullif(confrelid, 0), conrelid)')} AS table
  FROM pg_constraint JOIN pg_attribute ON attrelid = conrelid AND ARRAY[attnum] = conkey
  WHERE contype IN ('p', 'f') AND atttypid IN ('int2'::regtype, 'int4'::regtype, 'int8'::regtype) ORDER BY contype DESC`;

const versionQuery = `SELECT sum(oid::int8 + relnamespace::int8 + hashname(relname)) AS version FROM ${userTables}`;

const omittedQuery = `SELECT ${nameOf('oid')} AS name, CASE relkind WHEN 'm' THEN 'materialized-view' ELSE 'foreign-table' END AS reason
    FROM pg_class WHERE relkind IN ('m', 'f')
  UNION ALL SELECT 'pg_largeobject', 'large-objects' WHERE EXISTS (SELECT FROM pg_largeobject_metadata)
  ORDER BY 2, 1`;

export interface ListedDatabase {
  readonly id: number;
  readonly name: string;
  readonly isInUse: boolean;
  /** Includes the rows of the catalogs, and so changes when a table is created. */
  readonly insertedRows: string;
}

const otherDatabasesQuery = `SELECT oid AS id, datname AS name, pg_stat_get_db_numbackends(oid) > 0 AS "isInUse",
    pg_stat_get_db_tuples_inserted(oid)::text AS "insertedRows"
  FROM pg_database WHERE NOT datistemplate AND datallowconn AND datname <> current_database() ORDER BY 3 DESC, 2`;

/** Lists those that are in use first. */
export const readOtherDatabases = (query: Query): Promise<readonly ListedDatabase[]> =>
  query.prepared(otherDatabasesQuery);

export const hasTables = async (query: Query): Promise<boolean> =>
  (await query(`SELECT FROM ${userTables} LIMIT 1`)).length > 0;

/** Resolves with `known` if that is still current. */
export async function readSchema(query: Query, known: Schema | undefined): Promise<Schema> {
  const [{ version } = {}] = await query.prepared<{ version?: string }>(versionQuery);
  if (known !== undefined && version === known.version) return known;
  const tables = await query<Table>(tablesQuery);
  const columns = await query<IdColumn & { place: string }>(idColumnsQuery);
  return {
    version,
    tables,
    columns: new Map(tables.map((table) => [table.name, table.columns ?? []])),
    idColumns: Object.fromEntries(columns.map(({ place, ...column }) => [place, column])),
  };
}

export const readOmitted = (query: Query): Promise<readonly OmittedData[]> => query(omittedQuery);
