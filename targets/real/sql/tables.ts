/** The schema, in SQL that every supported server accepts. */

import { initialBalances } from '../ops.ts';
import type { SqlConnection } from './connection.ts';

const elements = 'id VARCHAR(200), element VARCHAR(200), PRIMARY KEY (id, element)';

const tables = {
  registers: 'id VARCHAR(200) PRIMARY KEY, value TEXT NOT NULL',
  elements,
  counters: 'id VARCHAR(200) PRIMARY KEY, value INT NOT NULL',
  accounts: 'id INT PRIMARY KEY, balance INT NOT NULL',
  rows_a: elements,
  rows_b: elements,
  sequenced: elements,
  // The key must allow equal numbers, because only the isolation level is supposed to prevent them.
  numbered: 'val INT, sts BIGINT, PRIMARY KEY (val, sts)',
} as const;

/** Creates the tables and the bank's initial balances. Called once, before the first op. */
export async function makeTables(connection: SqlConnection): Promise<void> {
  for (const [name, columns] of Object.entries(tables)) await connection.query(`CREATE TABLE ${name} (${columns})`);
  for (const row of initialBalances.entries()) await connection.query('INSERT INTO accounts VALUES (?, ?)', ...row);
}
