/** Copies PostgreSQL's rows in their text form, which is exact for every type. */

import { type PostgresClient, usingPostgres } from '../../../application/sql/postgres-client.ts';
import type { DatabaseCopy, TableCopy } from '../../model/harvest/harvest.ts';
import { ownStatementTag } from '../../model/own-statements.ts';
import { type Copier, isKeptByServer, rowsReadMax, type TextQuery } from './copier.ts';
import { fitted, toPostgres } from './sqlite.ts';

/** All names are quoted. */
interface Table {
  readonly name: string;
  readonly columns: readonly string[];
  readonly types: readonly string[];
  readonly hasPages: boolean;
}

/** An error would abort the test's transaction, so this leaves out the tables that its role may not read. */
const tablesQuery = `SELECT json_build_object('name', c.oid::regclass::text, 'hasPages', pg_relation_size(c.oid) > 0,
    'columns', json_agg(quote_ident(attname) ORDER BY attnum),
    'types', json_agg(format_type(atttypid, atttypmod) ORDER BY attnum))::text
  FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
  WHERE relkind = 'r' AND relpersistence <> 't' AND c.oid >= 16384
    AND has_table_privilege(c.oid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE')
    AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
  GROUP BY c.oid ORDER BY c.oid::regclass::text`;

const sequencesQuery = `SELECT coalesce(json_object_agg(format('%I.%I', schemaname, sequencename), last_value::text), '{}')::text
  FROM pg_sequences WHERE last_value IS NOT NULL`;

const queryOn =
  (client: PostgresClient): TextQuery =>
  async (sql) =>
    (await client.query({ text: `/* ${ownStatementTag} */ ${sql}`, rowMode: 'array' })).rows.map(([value]) => value);

const tablesOf = async (query: TextQuery): Promise<readonly Table[]> =>
  (await query(tablesQuery)).map((text) => JSON.parse(text));

async function read(query: TextQuery): Promise<DatabaseCopy> {
  const tables = await tablesOf(query);
  const selects = tables.flatMap(({ name, columns, hasPages }, index) => {
    const values = `ARRAY[${columns.map((column) => `${column}::text`)}]`;
    const rows = `SELECT ${values} AS cells FROM ONLY ${name} LIMIT ${rowsReadMax}`;
    return hasPages ? `SELECT json_build_array(${index}, json_agg(cells))::text FROM (${rows}) AS copied` : [];
  });
  const found = selects.length === 0 ? [] : await query(selects.join(' UNION ALL '));
  const rowsByIndex = new Map<number, TableCopy['rows'] | null>(found.map((text) => JSON.parse(text)));
  const [sequences = '{}'] = await query(sequencesQuery);
  return {
    tables: tables.map(({ name, columns }, index) => ({ name, columns, rows: rowsByIndex.get(index) ?? [] })),
    sequences: JSON.parse(sequences),
  };
}

/** The test's transaction may hold a lock, and waits for this copy. */
async function readCommitted(client: PostgresClient): Promise<DatabaseCopy> {
  await client.query('SET lock_timeout = 1000');
  return read(queryOn(client));
}

/** A cast would silently shorten a text that is too long for its column, which SQLite allows. */
const withoutLength = (type: string): string => type.replace(/^character(?: varying)?\(\d+\)/, 'text');

function insertionOf({ name, columns, rows }: TableCopy, target: Table, client: PostgresClient): readonly string[] {
  const shared = columns.filter((column) => target.columns.includes(column));
  if (rows.length === 0 || shared.length === 0) return [];
  const values = shared.map(
    (column) => `(cells->>${columns.indexOf(column)})::${withoutLength(target.types[target.columns.indexOf(column)]!)}`,
  );
  const source = `json_array_elements(${client.escapeLiteral(JSON.stringify(rows))}) AS cells`;
  return [`INSERT INTO ${name} (${shared}) OVERRIDING SYSTEM VALUE SELECT ${values} FROM ${source}`];
}

/**
 * Waits up to half a second for a pause in the application's statements. A background job may crash if its rows vanish midway.
 * A pause must be longer than the 30 ms for which the simulated network may delay a packet. After a step of the clock,
 * old statements may lie in the future.
 */
const awaitPause = `DO $$ BEGIN FOR attempt IN 1..50 LOOP
  EXIT WHEN NOT EXISTS (SELECT FROM pg_stat_get_activity(NULL) WHERE backend_type = 'client backend'
    AND strpos(query, '${ownStatementTag}') = 0
    AND (state = 'active' OR clock_timestamp() - state_change BETWEEN '0' AND interval '40 ms'));
  PERFORM pg_sleep(0.01), pg_stat_clear_snapshot();
END LOOP; END $$`;

/**
 * Makes each table's next id the one that SQLite would choose, because a later request of the case may name it. A sequence that
 * belongs to no column may serve any table, so it continues after the largest id of all.
 *
 * @param lastIds A literal with a JSON object.
 */
const continueIds = (lastIds: string): string => `WITH ids AS (
    SELECT to_regclass(key)::oid AS owner, value::numeric AS id FROM json_each_text(${lastIds})
  ), links AS (
    SELECT objid AS seqrelid, refobjid AS owner FROM pg_depend
    WHERE classid = 'pg_class'::regclass AND deptype IN ('a', 'i', 'e')
    UNION SELECT refobjid, adrelid FROM pg_depend JOIN pg_attrdef ON pg_attrdef.oid = objid
    WHERE classid = 'pg_attrdef'::regclass
  )
  SELECT setval(seqrelid, least(seqmax, greatest(seqstart, coalesce(max(id), (SELECT max(id) FROM ids)) + 1))::int8, false)
  FROM pg_sequence LEFT JOIN links USING (seqrelid) LEFT JOIN ids USING (owner) WHERE seqincrement > 0
  GROUP BY seqrelid, seqstart, seqmax HAVING count(id) > 0 OR count(owner) = 0`;

/** The role `replica` turns off triggers and foreign keys, so the order of the tables does not matter. */
async function load(client: PostgresClient, copy: DatabaseCopy): Promise<void> {
  await queryOn(client)(awaitPause);
  const targets = new Map((await tablesOf(queryOn(client))).map((table) => [table.name, table]));
  const { tables, sequences } = copy.origin === 'sqlite' ? fitted(copy, [...targets.values()], toPostgres) : copy;
  const replacements = tables.flatMap((table) => {
    const target = targets.get(table.name);
    if (target === undefined || isKeptByServer(table.name)) return [];
    return [...(target.hasPages ? [`DELETE FROM ONLY ${table.name}`] : []), ...insertionOf(table, target, client)];
  });
  const lastValues = Object.fromEntries(Object.entries(sequences).filter(([name]) => !isKeptByServer(name)));
  const literal = client.escapeLiteral(JSON.stringify(lastValues));
  const statements = [
    `/* ${ownStatementTag} */ SET session_replication_role = replica`,
    ...replacements,
    copy.origin === 'sqlite'
      ? continueIds(literal)
      : `SELECT setval(to_regclass(key), value::int8) FROM json_each_text(${literal})`,
  ];
  await client.query(statements.join(';\n'));
}

export const postgresCopier: Copier = {
  read: (url, query) => (query === undefined ? usingPostgres(url, readCommitted) : read(query)),
  tableNames: (url) => usingPostgres(url, async (client) => (await tablesOf(queryOn(client))).map(({ name }) => name)),
  load: (url, copy, signal) => usingPostgres(url, (client) => load(client, copy), signal),
};
