import type { SqlProtocol } from '../../../harness/recording/database-protocol.ts';
import type { SqlDriver, SqlErrorCause } from './driver.ts';
import { mysqlDriver } from './mysql.ts';
import { postgresDriver } from './postgres.ts';

export const sqlDrivers: Readonly<Record<SqlProtocol, SqlDriver>> = { postgres: postgresDriver, mysql: mysqlDriver };

/** Returns undefined unless a SQL server has sent the error. */
export const sqlErrorCauseOf = (error: unknown): SqlErrorCause | undefined =>
  Object.values(sqlDrivers)
    .map((driver) => driver.causeOf(error))
    .find(Boolean);
