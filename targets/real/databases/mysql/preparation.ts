/** Gives a new MySQL or MariaDB server its password, database, schema, and migrations. */

import { type MysqlClient, mysqlErrorNumberOf, usingMysql } from '../../../../application/sql/mysql-client.ts';
import { mysqlStatementsOf } from '../../../../application/sql/mysql-statements.ts';
import { quotedName, userSchemas } from '../../../../application/sql/mysql-syntax.ts';
import type { SqlStatement } from '../../../../application/sql/sql-statements.ts';
import { groupBy } from '../../../../checkers/group-by.ts';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import type { MysqlDatabase, PreparedData } from '../../../../harness/systems/databases.ts';
import { displayList } from '../../../../history/display.ts';
import { schemaFilesOf } from '../migrations/layouts.ts';
import { upStatementsOf } from '../migrations/statements.ts';
import { type NewServer, originOf, untilConnected } from '../preparation.ts';

type Product = MysqlDatabase['kind'];

const errorNumbers = { noDatabase: 1046, syntax: 1064 };
const inTransactionFlag = 1;

const substitution =
  "The database has the kind 'mysql', but ftest found only MariaDB, and used it instead. Install MySQL, or set kind: 'mariadb'.";

export async function prepareMysql(
  database: MysqlDatabase,
  product: Product,
  server: NewServer,
): Promise<PreparedData> {
  const { url, signal } = server;
  const { hostname, port, password, pathname } = new URL(url);
  const name = pathname.slice(1);
  const withoutDatabase = url.slice(0, -name.length);
  const withoutPassword = withoutDatabase.replace(`:${password}@`, '@');
  await untilConnected(() => usingMysql(withoutPassword, async () => {}, signal), signal);
  await usingMysql(withoutPassword, (client) => setPassword(client, product, password), signal);
  const using = <Result>(work: (client: MysqlClient) => Promise<Result>): Promise<Result> =>
    usingMysql(withoutDatabase, work, signal);

  const files = schemaFilesOf(database.schema).map((file) => ({
    ...file,
    statements: upStatementsOf(file, mysqlStatementsOf),
  }));
  const create = `CREATE DATABASE IF NOT EXISTS ${quotedName(name)}`;
  if (!files.some(({ statements }) => statements.some((each) => createsDatabase(each, name))))
    await using((client) => client.rowsOf(create));
  for (const { path, statements } of files) await using((client) => applyFile(client, name, path, statements, product));
  await using((client) => client.rowsOf(create));
  await server.migrate({ MYSQL_HOST: hostname, MYSQL_TCP_PORT: port, MYSQL_PWD: password });

  const columns = await using((client) =>
    client.rowsOf<{ db: string; name: string; field: string }>(
      `SELECT table_schema AS db, table_name AS name, column_name AS field FROM information_schema.columns
      WHERE ${userSchemas} ORDER BY 1, 2, ordinal_position`,
    ),
  );
  // The server may close the connection before it answers.
  await using((client) => client.rowsOf('SHUTDOWN')).catch(() => {});
  return {
    origin: originOf(database, files),
    warnings: [
      ...(product === database.kind ? [] : [substitution]),
      ...misplacedTableWarnings(name, [...new Set(columns.map(({ db }) => db))]),
    ],
    tables: [...groupBy(columns, (column) => `${column.db}.${column.name}`).values()].map((table) => ({
      name: table[0]!.name,
      columns: table.map(({ field }) => field),
    })),
  };
}

/** Without TLS, many drivers need an option or a package for MySQL's default method. MySQL 9 has no other. */
async function setPassword(client: MysqlClient, product: Product, password: string): Promise<void> {
  const alter = (method: string) => client.rowsOf(`ALTER USER root@'%' IDENTIFIED ${method} BY ?`, [password]);
  await (product === 'mysql' ? alter('WITH mysql_native_password').catch(() => alter('')) : alter(''));
}

const createsDatabase = ({ text }: SqlStatement, name: string): boolean =>
  /^create\s+(?:database|schema)\s+(?:\/\*.*?\*\/\s*|if\s+not\s+exists\s+)?`?([\w-]+)/i.exec(text)?.[1] === name;

const misplacedTableWarnings = (name: string, withTables: readonly string[]): readonly string[] =>
  withTables.length === 0 || withTables.includes(name)
    ? []
    : [
        `The database's URL names ${name}, which has no tables, but the schema has created some in ${displayList(withTables)}. Set database: '${withTables[0]}'.`,
      ];

async function applyFile(
  client: MysqlClient,
  name: string,
  file: string,
  statements: readonly SqlStatement[],
  product: Product,
): Promise<void> {
  // The schema may create the database itself.
  await client.rowsOf(`USE ${quotedName(name)}`).catch(() => {});
  for (const statement of statements) {
    await client.rowsOf(statement.text).catch((error: Error) => {
      throw statementError(file, statement, error, product);
    });
  }
  // Closing the session would silently undo an open transaction.
  if ((await client.statusFlags()) & inTransactionFlag)
    throw SpecError.invalidValue(`${file} ends inside a transaction: add COMMIT`);
}

function statementError(file: string, { line }: SqlStatement, error: Error, product: Product): SpecError {
  const number = mysqlErrorNumberOf(error);
  const [position = '', lineInStatement = 1] =
    (number === errorNumbers.syntax && / at line (\d+)$/.exec(error.message)) || [];
  const message = error.message.slice(0, error.message.length - position.length);
  const advice = number === errorNumbers.noDatabase ? ': add a USE statement' : '';
  const server = product === 'mysql' ? 'MySQL' : 'MariaDB';
  return SpecError.invalidValue(
    `${file}:${line + Number(lineInStatement) - 1}: ${server} reports: ${message}${advice}`,
  );
}
