/** A connection to one PostgreSQL server. pg neither reconnects nor retries statements. */

import type { ClientConfig } from 'pg';
import { loadPg } from '../../../application/sql/postgres-client.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import type { TargetOption } from '../../../node-contract/system.ts';
import type { SqlConnection } from '../sql/connection.ts';

export const postgresPort = 5432;

const connectTimeoutMs = 2000;

export const isolationOption = {
  name: 'isolation',
  values: ['serializable', 'repeatable-read', 'read-committed'],
  summary: 'The isolation level of all transactions.',
} as const satisfies TargetOption;

/** Connects at the given isolation level. `overrides` overrides the connection settings. */
export async function connect(
  { host, ports, tls }: Endpoint,
  { isolation = 'serializable' }: Readonly<Record<string, string>> = {},
  overrides: ClientConfig = {},
): Promise<SqlConnection> {
  const { Client } = await loadPg();
  const client = new Client({
    host,
    port: ports[postgresPort] as number,
    user: 'postgres',
    database: 'postgres',
    // Pass a copy, because pg makes the key non-enumerable in the object that it receives.
    ssl: tls === undefined ? false : { ...tls, host },
    options: `-c default_transaction_isolation=${isolation.replace('-', '\\ ')}`,
    connectionTimeoutMillis: connectTimeoutMs,
    ...overrides,
  });
  // Pending queries are rejected with the same error.
  client.on('error', () => {});
  const close = (): void => void client.connection.stream.destroy();
  try {
    await client.connect();
  } catch (error) {
    close();
    throw error;
  }
  return {
    async query(statement, ...values) {
      let index = 0;
      const { rows, rowCount } = await client.query(
        statement.replaceAll('?', () => `$${++index}`),
        [...values],
      );
      return { rows, count: rowCount ?? 0 };
    },
    close,
  };
}

/**
 * Whether an error from COMMIT proves a rollback. This holds for SQLSTATE class 23 (deferred constraints) and class 40,
 * except 40003 ("statement completion unknown"). Other errors can follow a successful commit. For example, 57P01
 * ("terminating connection due to administrator command") can interrupt the wait for a replica.
 *
 * @see https://www.postgresql.org/docs/15/errcodes-appendix.html
 */
export const isRolledBack = (error: unknown): boolean =>
  /^(40(?!003)|23)/.test((error as { readonly code?: string }).code ?? '');
