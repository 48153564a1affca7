/** Short connections to PostgreSQL, for ftest's own queries. */
import type { Client } from 'pg';
import { packageLoader } from '../systems/peer-packages.ts';

export type PostgresClient = Client;

export const loadPg = async () => (await packageLoader.load(() => import('pg'))).default;

/** Connects, does the work, and disconnects. Aborting `signal` breaks the connection. */
export async function usingPostgres<Result>(
  url: string,
  work: (client: PostgresClient) => Promise<Result>,
  signal?: AbortSignal,
): Promise<Result> {
  const pg = await loadPg();
  // Otherwise PGSSLMODE, which is meant for the user's own servers, would apply.
  const client = new pg.Client({ ssl: false, connectionString: url });
  const disconnect = (): void => void client.connection.stream.destroy();
  // A pending query is rejected separately.
  client.on('error', () => {});
  signal?.throwIfAborted();
  signal?.addEventListener('abort', disconnect);
  try {
    await client.connect();
    return await work(client);
  } finally {
    signal?.removeEventListener('abort', disconnect);
    void client.end().catch(() => {});
  }
}

/** Returns the SQLSTATE of an error that the server sent, or undefined for any other error. */
export const sqlStateOf = (error: unknown): string | undefined =>
  error instanceof Error && 'severity' in error && 'code' in error ? String(error.code) : undefined;
