/** Copies the rows of MySQL's current database. Values travel in hexadecimal, which no character set of a connection can change. */

import { isUtf8 } from 'node:buffer';
import { type MysqlClient, usingMysql } from '../../../application/sql/mysql-client.ts';
import { quotedName } from '../../../application/sql/mysql-syntax.ts';
import { groupBy } from '../../../checkers/group-by.ts';
import type { DatabaseCopy, TableCopy } from '../../model/harvest/harvest.ts';
import { keyLogPrefix, ownStatementTag } from '../../model/own-statements.ts';
import { type Copier, isKeptByServer, rowsReadMax, type TextQuery } from './copier.ts';
import { fitted, isBinaryInMysql, toMysql } from './sqlite.ts';

interface Column {
  readonly table: string;
  readonly name: string;
  readonly type: string;
  readonly isBinary: boolean;
}

const columnsQuery = `SELECT CONCAT_WS(',', HEX(c.table_name), HEX(column_name), HEX(column_type))
  FROM information_schema.columns c JOIN information_schema.tables t ON t.table_name = c.table_name
  WHERE c.table_schema = DATABASE() AND t.table_schema = DATABASE() AND table_type = 'BASE TABLE'
    AND extra NOT LIKE '%VIRTUAL%' AND extra NOT LIKE '%STORED%'
  ORDER BY c.table_name, ordinal_position`;

const nullMark = '-';

const textOfHex = (hex: string): string => Buffer.from(hex, 'hex').toString();

const queryOn =
  (client: MysqlClient): TextQuery =>
  async (sql) =>
    (await client.rowsOf(`/* ${ownStatementTag} */ ${sql}`)).map((row) => String(Object.values(row)[0]));

async function tablesOf(query: TextQuery): Promise<ReadonlyMap<string, readonly Column[]>> {
  const columns = (await query(columnsQuery)).map((line): Column => {
    const [table = '', name = '', type = ''] = line.split(',').map(textOfHex);
    return { table, name, type, isBinary: isBinaryInMysql(type) };
  });
  return groupBy(columns, ({ table }) => table);
}

function hexExpressionOf({ name, isBinary }: Column): string {
  const bytes = isBinary ? `CAST(${quotedName(name)} AS BINARY)` : `CONVERT(${quotedName(name)} USING utf8mb4)`;
  return `IFNULL(HEX(${bytes}), '${nullMark}')`;
}

/** A copy has text as it is, and bytes in hexadecimal. */
function valueOfHex(hex: string, { table, name, isBinary }: Column): string | null {
  if (hex === nullMark) return null;
  if (!isBinary && !isUtf8(Buffer.from(hex, 'hex'))) throw new Error(`${table}.${name} has text that is not UTF-8`);
  return isBinary ? hex : textOfHex(hex);
}

async function read(query: TextQuery): Promise<DatabaseCopy> {
  const tables = [...(await tablesOf(query))];
  const selects = tables.map(([name, columns], index) => {
    const line = `CAST(CONCAT_WS(',', ${index}, ${columns.map(hexExpressionOf)}) AS BINARY)`;
    return `(SELECT ${line} FROM ${quotedName(name)} LIMIT ${rowsReadMax})`;
  });
  const lines = selects.length === 0 ? [] : await query(selects.join(' UNION ALL '));
  const byIndex = groupBy(
    lines.map((line) => line.split(',')),
    ([index]) => Number(index),
  );
  const copyOf = ([name, columns]: (typeof tables)[number], index: number): TableCopy => ({
    name,
    columns: columns.map((column) => column.name),
    rows: (byIndex.get(index) ?? []).map(([, ...cells]) => cells.map((hex, at) => valueOfHex(hex, columns[at]!))),
  });
  return { tables: tables.map(copyOf), sequences: {} };
}

/** The test's session may hold a lock, and waits for this copy. */
async function readCommitted(client: MysqlClient): Promise<DatabaseCopy> {
  await client.rowsOf('SET lock_wait_timeout = 1');
  return read(queryOn(client));
}

function literalOf(value: string | null, { isBinary }: Column): string {
  if (value === null) return 'NULL';
  return isBinary ? `UNHEX('${value}')` : `CONVERT(UNHEX('${Buffer.from(value).toString('hex')}') USING utf8mb4)`;
}

function insertionOf({ name, columns, rows }: TableCopy, targets: readonly Column[]): readonly string[] {
  const shared = targets.filter((target) => columns.includes(target.name));
  if (rows.length === 0 || shared.length === 0) return [];
  const indexes = shared.map((column) => columns.indexOf(column.name));
  const tuples = rows.map((row) => `(${shared.map((column, at) => literalOf(row[indexes[at]!] ?? null, column))})`);
  return [`INSERT INTO ${quotedName(name)} (${shared.map((column) => quotedName(column.name))}) VALUES ${tuples}`];
}

/**
 * Makes each table's next id the one that SQLite would choose, because a later request of the case may name it. If the application
 * has an open transaction on a table, its counter stays, and is still beyond all ids.
 */
async function continueIds(query: TextQuery, lastIds: DatabaseCopy['sequences']): Promise<void> {
  const counters = await query(`SET lock_wait_timeout = 1 /*!80003 , information_schema_stats_expiry = 0 */;
    SELECT CONCAT_WS(',', HEX(table_name), auto_increment) FROM information_schema.tables
    WHERE table_schema = DATABASE() AND auto_increment IS NOT NULL ORDER BY table_name`);
  for (const [hex = '', counter = ''] of counters.map((line) => line.split(','))) {
    const name = textOfHex(hex);
    if (!Object.hasOwn(lastIds, name) || isKeptByServer(name)) continue;
    const next = BigInt(lastIds[name]!) + 1n;
    if (next === BigInt(counter)) continue;
    await query(`ALTER TABLE ${quotedName(name)} AUTO_INCREMENT = ${next}`).catch((error) => {
      if (error.code !== 'ER_LOCK_WAIT_TIMEOUT') throw error;
    });
  }
}

/**
 * Returns the tables into which a copy is loaded. An application may create its own database, and select it with USE. If the
 * target's database has none of the copy's tables, this selects the only other one that has all.
 */
async function targetTablesFor({ tables }: DatabaseCopy, query: TextQuery): ReturnType<typeof tablesOf> {
  const ofTarget = await tablesOf(query);
  const names = tables.map(({ name }) => name).filter((name) => !isKeptByServer(name));
  if (names.length === 0 || names.some((name) => ofTarget.has(name))) return ofTarget;
  const lines = await query(`SELECT CONCAT_WS(',', HEX(table_schema), HEX(table_name)) FROM information_schema.tables
    WHERE table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')`);
  const byDatabase = groupBy(
    lines.map((line) => line.split(',').map(textOfHex)),
    ([database]) => database!,
  );
  const fitting = [...byDatabase].filter(([, all]) => names.every((name) => all.some(([, table]) => table === name)));
  if (fitting.length !== 1) return ofTarget;
  await query(`USE ${quotedName(fitting[0]![0])}`);
  return tablesOf(query);
}

/** MySQL cannot turn triggers off. Their tables come first, so that the rows that they add elsewhere are replaced. */
async function load(client: MysqlClient, copy: DatabaseCopy): Promise<void> {
  const query = queryOn(client);
  const targets = await targetTablesFor(copy, query);
  const schema = [...targets].map(([name, all]) => ({
    name,
    columns: all.map((each) => each.name),
    types: all.map((each) => each.type),
  }));
  const { tables, sequences, origin } = copy.origin === 'sqlite' ? fitted(copy, schema, toMysql) : copy;
  const withTriggers = await query(
    `SELECT event_object_table FROM information_schema.triggers
    WHERE event_object_schema = DATABASE() AND trigger_name NOT LIKE '${keyLogPrefix}%'`,
  );
  const hasTriggers = ({ name }: TableCopy): number => Number(withTriggers.includes(name));
  const replacements = tables
    .filter(({ name }) => targets.has(name) && !isKeptByServer(name))
    .sort((a, b) => hasTriggers(b) - hasTriggers(a))
    .flatMap((table) => [`DELETE FROM ${quotedName(table.name)}`, ...insertionOf(table, targets.get(table.name)!)]);
  // Without strict mode, MySQL silently changes a value of SQLite that does not fit its column.
  const settings =
    origin === 'sqlite'
      ? "SET foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO,STRICT_ALL_TABLES', time_zone = '+00:00'"
      : "SET foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO'";
  await query([settings, 'BEGIN', ...replacements, 'COMMIT'].join(';\n'));
  if (origin === 'sqlite') await continueIds(query, sequences);
}

export const mysqlCopier: Copier = {
  read: (url, query) => (query === undefined ? usingMysql(url, readCommitted) : read(query)),
  tableNames: (url) => usingMysql(url, async (client) => [...(await tablesOf(queryOn(client))).keys()]),
  load: (url, copy, signal) => usingMysql(url, (client) => load(client, copy), signal),
};
