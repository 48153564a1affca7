/** Creates the databases that a suite names in MySQL, which has no templates, by copying each object of the migrated one. */

import { isAccepted, type MysqlClient, usingMysql } from '../../../application/sql/mysql-client.ts';
import { quotedName } from '../../../application/sql/mysql-syntax.ts';
import { getOrInsert } from '../../../checkers/group-by.ts';
import { displayList, displayText } from '../../../history/display.ts';
import { definitionsIn } from '../collection/mysql-objects.ts';
import type { Admit } from './login.ts';

interface CopyStep {
  readonly sql: string;
  /** Such as "the view `totals`". */
  readonly subject: string;
}

const subjectsShownMax = 5;

/** Returns the statements that recreate the current database in another one. Rows are copied before their triggers. */
async function dump(client: MysqlClient, source: string): Promise<readonly CopyStep[]> {
  const steps: CopyStep[] = [];
  for (const { kind, quotedName: object, definition } of await definitionsIn(client)) {
    steps.push({ sql: definition, subject: `the ${kind.toLowerCase()} ${object}` });
    if (kind !== 'Table') continue;
    const columns = (await client.rowsOf(`SHOW COLUMNS FROM ${object}`))
      .filter(({ Extra }) => !/VIRTUAL|STORED/.test(Extra))
      .map(({ Field }) => quotedName(Field));
    const sql = `INSERT INTO ${object} (${columns}) SELECT ${columns} FROM ${quotedName(source)}.${object}`;
    steps.push({ sql, subject: `the rows of ${object}` });
  }
  return steps;
}

/** Resolves with the steps that the server refuses. A view may depend on a later object. */
async function refusedAmong(client: MysqlClient, steps: readonly CopyStep[]): Promise<readonly CopyStep[]> {
  const refused: CopyStep[] = [];
  for (const step of steps) if (!(await isAccepted(client.rowsOf(step.sql)))) refused.push(step);
  return refused.length < steps.length ? refusedAmong(client, refused) : refused;
}

/** Resolves with the subjects that the copy lacks. */
async function copyDatabase(client: MysqlClient, source: string, name: string): Promise<readonly string[]> {
  if (!(await isAccepted(client.rowsOf(`CREATE DATABASE ${quotedName(name)}`)))) return [];
  if (!(await isAccepted(client.rowsOf(`USE ${quotedName(source)}`)))) return [];
  const steps = await dump(client, source);
  // At a higher level of isolation, the copy would wait for the locks of a test.
  await client.rowsOf(`USE ${quotedName(name)}; SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED;
    SET foreign_key_checks = 0, sql_mode = CONCAT(@@sql_mode, ',NO_AUTO_VALUE_ON_ZERO')`);
  return (await refusedAmong(client, steps)).map(({ subject }) => subject);
}

function describeOmission(name: string, subjects: readonly string[]): string {
  const shown = subjects.slice(0, subjectsShownMax);
  const list = displayList(
    subjects.length > shown.length ? [...shown, `${subjects.length - shown.length} more`] : shown,
  );
  return displayText(
    `the suite's database ${name} lacks ${list}, which MySQL has refused to copy from the migrated one. If tests fail for that reason, let them use the target's database`,
  );
}

export async function mysqlAdmitter(url: string, announce: (message: string) => void): Promise<Admit> {
  const source = new URL(url).pathname.slice(1);
  // A suite may drop the migrated database.
  const withoutDatabase = url.slice(0, -source.length);
  // A client's login waits during the copy.
  await usingMysql(withoutDatabase, (client) => client.rowsOf('SET GLOBAL connect_timeout = 600'));
  const admitted = new Map([[source, Promise.resolve()]]);
  const copyTo = async (name: string): Promise<void> => {
    const omitted = await usingMysql(withoutDatabase, (client) => copyDatabase(client, source, name));
    if (omitted.length > 0) announce(describeOmission(name, omitted));
  };
  return async (named) => {
    await getOrInsert(admitted, named.database, () => copyTo(named.database));
    return named;
  };
}
