/** Creates the workload's database on MySQL-compatible servers. */
import { database } from '../galera/connection.ts';
import type { SqlConnection } from '../sql/connection.ts';
import { makeTables } from '../sql/tables.ts';

export async function makeDatabase(connection: SqlConnection, collation = 'utf8mb4_bin'): Promise<void> {
  // The default collation is case-insensitive.
  await connection.query(`CREATE DATABASE ${database} COLLATE ${collation}`);
  await connection.query(`USE ${database}`);
  await makeTables(connection);
}
