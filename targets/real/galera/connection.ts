/** A connection to one MariaDB, by mysql2, which neither connects again nor repeats a statement. */
import type { ConnectionOptions, ResultSetHeader, RowDataPacket } from 'mysql2/promise';
import type { Endpoint } from '../../../harness/systems/container-system.ts';
import { optionalPackage } from '../../../harness/systems/peer-packages.ts';
import type { SqlConnection } from '../sql/connection.ts';

export const mariadbPort = 3306;

/** Where the tables lie. */
export const database = 'ftest';

const connectTimeoutMs = 2000;

/** Rejects where the server does not take the client. */
export async function connect({ host, ports, tls }: Endpoint, options: ConnectionOptions = {}): Promise<SqlConnection> {
  const { createConnection } = await optionalPackage(
    'mysql2',
    'the clients of MariaDB',
    () => import('mysql2/promise'),
  );
  const connection = await createConnection({
    host,
    port: ports[mariadbPort] as number,
    user: 'root',
    connectTimeout: connectTimeoutMs,
    ...(tls && { ssl: { ...tls, rejectUnauthorized: true, verifyIdentity: true } }),
    ...options,
  });
  // Whoever waits for an answer hears of it.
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
 * The one error in answer to COMMIT that says that the transaction was rolled back: 1213, a deadlock, as which Galera reports
 * that the cluster has accepted another transaction on the same rows.
 *
 * @see https://galeracluster.com/library/kb/multi-master-conflicts.html
 */
export const isRolledBack = (error: unknown): boolean => (error as { readonly errno?: number }).errno === 1213;
