/** A connection to one MariaDB server. mysql2 neither reconnects nor retries statements. */
import type { ConnectionOptions, ResultSetHeader, RowDataPacket } from 'mysql2/promise';
import { loadMysql } from '../../../application/sql/mysql-client.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import type { SqlConnection } from '../sql/connection.ts';

export const mariadbPort = 3306;

/** The database that holds the workload's tables. */
export const database = 'ftest';

const connectTimeoutMs = 2000;

export async function connect({ host, ports, tls }: Endpoint, options: ConnectionOptions = {}): Promise<SqlConnection> {
  const { createConnection } = await loadMysql();
  const connection = await createConnection({
    host,
    port: ports[mariadbPort] as number,
    user: 'root',
    connectTimeout: connectTimeoutMs,
    ...(tls && { ssl: { ...tls, rejectUnauthorized: true, verifyIdentity: true } }),
    ...options,
  });
  // Pending queries are rejected with the same error.
  connection.on('error', () => {});
  return {
    async query(statement, ...values) {
      const [answer] = await connection.query<ResultSetHeader | RowDataPacket[]>(statement, [...values]);
      return Array.isArray(answer) ? { rows: answer, count: answer.length } : { rows: [], count: answer.affectedRows };
    },
    close: () => connection.destroy(),
  };
}

/**
 * Whether an error from COMMIT proves a rollback. Only 1213 (deadlock) does: Galera returns it when the cluster has
 * accepted a conflicting transaction.
 *
 * @see https://galeracluster.com/library/kb/multi-master-conflicts.html
 */
export const isRolledBack = (error: unknown): boolean => (error as { readonly errno?: number }).errno === 1213;
