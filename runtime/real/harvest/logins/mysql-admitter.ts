/** Creates the databases that a suite names in MySQL, which has no templates, by copying each object of the migrated one. */

import { getOrInsert } from '../../../../checkers/group-by.ts';
import { isAccepted, type MysqlClient, usingMysql } from '../../../../harness/sql/mysql-client.ts';
import { quotedName } from '../../../../harness/sql/mysql-syntax.ts';
import { definitionsIn } from '../mysql-objects.ts';
import type { Admit } from './login.ts';

/** Returns the statements that recreate the current database in another one. Rows are copied before their triggers. */
async function dump(client: MysqlClient, source: string): Promise<readonly string[]> {
  const statements: string[] = [];
  for (const { kind, quotedName: object, definition } of await definitionsIn(client)) {
    statements.push(definition);
    if (kind !== 'Table') continue;
    const columns = (await client.rowsOf(`SHOW COLUMNS FROM ${object}`))
      .filter(({ Extra }) => !/VIRTUAL|STORED/.test(Extra))
      .map(({ Field }) => quotedName(Field));
    statements.push(`INSERT INTO ${object} (${columns}) SELECT ${columns} FROM ${quotedName(source)}.${object}`);
  }
  return statements;
}

async function copyDatabase(client: MysqlClient, source: string, name: string): Promise<void> {
  if (!(await isAccepted(client.rowsOf(`CREATE DATABASE ${quotedName(name)}`)))) return;
  if (!(await isAccepted(client.rowsOf(`USE ${quotedName(source)}`)))) return;
  let pending = await dump(client, source);
  // At a higher level of isolation, the copy would wait for the locks of a test.
  await client.rowsOf(`USE ${quotedName(name)}; SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED;
    SET foreign_key_checks = 0, sql_mode = CONCAT(@@sql_mode, ',NO_AUTO_VALUE_ON_ZERO')`);
  // A view may depend on a later object.
  while (pending.length > 0) {
    const refused: string[] = [];
    for (const statement of pending) if (!(await isAccepted(client.rowsOf(statement)))) refused.push(statement);
    pending = refused.length < pending.length ? refused : [];
  }
}

export async function mysqlAdmitter(url: string): Promise<Admit> {
  const source = new URL(url).pathname.slice(1);
  // A suite may drop the migrated database.
  const withoutDatabase = url.slice(0, -source.length);
  // A client's login waits during the copy.
  await usingMysql(withoutDatabase, (client) => client.rowsOf('SET GLOBAL connect_timeout = 600'));
  const admitted = new Map([[source, Promise.resolve()]]);
  const copyTo = (name: string) => usingMysql(withoutDatabase, (client) => copyDatabase(client, source, name));
  return async (named) => {
    await getOrInsert(admitted, named.database, () => copyTo(named.database));
    return named;
  };
}
