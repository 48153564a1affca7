/** A connection to one PostgreSQL, by pg, which neither connects again nor repeats a statement. */
import type { ClientConfig } from 'pg';
import type { Endpoint } from '../../../harness/systems/container-system.ts';
import { optionalPackage } from '../../../harness/systems/peer-packages.ts';
import type { TargetOption } from '../../../protocol/system.ts';
import type { SqlConnection } from '../sql/connection.ts';

export const postgresPort = 5432;

const connectTimeoutMs = 2000;

/** The isolation levels, by what `--target-option` calls them. */
export const isolationOption = {
  name: 'isolation',
  values: ['serializable', 'repeatable-read', 'read-committed'],
  summary: 'The isolation level of all transactions.',
} as const satisfies TargetOption;

/** Rejects where no server takes the client. */
export async function connect(
  { host, ports, tls }: Endpoint,
  { isolation = 'serializable' }: Readonly<Record<string, string>> = {},
  otherwise: ClientConfig = {},
): Promise<SqlConnection> {
  const { Client } = (await optionalPackage('pg', 'the clients of PostgreSQL', () => import('pg'))).default;
  const client = new Client({
    host,
    port: ports[postgresPort] as number,
    user: 'postgres',
    database: 'postgres',
    // A copy: pg hides the key in what it is given.
    ssl: tls === undefined ? false : { ...tls, host },
    options: `-c default_transaction_isolation=${isolation.replace('-', '\\ ')}`,
    connectionTimeoutMillis: connectTimeoutMs,
    ...otherwise,
  });
  // Whoever waits for an answer hears of it.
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
      let place = 0;
      const { rows, rowCount } = await client.query(
        statement.replaceAll('?', () => `$${++place}`),
        [...values],
      );
      return { rows, count: rowCount ?? 0 };
    },
    close,
  };
}

/**
 * SQLSTATEs in answer to COMMIT after which the transaction is certain to have been rolled back: class 40, but for 40003,
 * "statement completion unknown", and class 23, constraints that are checked at the end. Others may come after it took
 * place: 57P01, "terminating connection due to administrator command", ends the wait for a replica.
 *
 * @see https://www.postgresql.org/docs/15/errcodes-appendix.html
 */
export const isRolledBack = (error: unknown): boolean =>
  /^(40(?!003)|23)/.test((error as { readonly code?: string }).code ?? '');
