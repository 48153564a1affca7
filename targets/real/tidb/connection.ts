/** A connection to one TiDB server, over the MySQL protocol. */
import type { ClientSetting, Endpoint } from '../../../harness/systems/server-definition.ts';
import { connect as connectMysql, database } from '../galera/connection.ts';
import type { SqlConnection } from '../sql/connection.ts';
import { ports } from './plan.ts';

export const connect = (endpoint: Endpoint): Promise<SqlConnection> =>
  connectMysql(endpoint, { port: endpoint.ports[ports.tidb] as number });

/** Connects and configures the session. Global settings would take time to reach the other servers. */
export async function connectClient({ endpoint, options }: ClientSetting): Promise<SqlConnection> {
  const { tidb_txn_mode: mode = 'optimistic' } = options;
  const connection = await connect(endpoint);
  try {
    await connection.query(`USE ${database}`);
    await connection.query("SET sql_mode = 'STRICT_TRANS_TABLES,PIPES_AS_CONCAT', tidb_txn_mode = ?", mode);
    return connection;
  } catch (error) {
    connection.close();
    throw error;
  }
}

/** @see https://github.com/pingcap/docs/blob/master/develop/dev-guide-transaction-troubleshoot.md */
const safeToRepeat: ReadonlySet<unknown> = new Set([
  1213, // a deadlock
  8002, // a SELECT FOR UPDATE conflict
  8022, // "KV error safe to retry"
  8028, // a schema change
  9007, // a write conflict
]);

/** Whether an error from COMMIT is one that TiDB documents as safe to retry. */
export const isRolledBack = (error: unknown): boolean => safeToRepeat.has((error as { readonly errno?: number }).errno);
