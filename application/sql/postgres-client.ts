/** Connections to PostgreSQL, for ftest's own queries. */
import type { Client } from 'pg';
import { isError } from '../../harness/diagnostics/any-realm.ts';
import { packageLoader } from '../../harness/systems/peer-packages.ts';

export type PostgresClient = Client;

export const loadPg = async () => (await packageLoader.load(() => import('pg'))).default;

async function createClient(url: string): Promise<PostgresClient> {
  const pg = await loadPg();
  // Otherwise PGSSLMODE, which is meant for the user's own servers, would apply.
  const client = new pg.Client({ ssl: false, connectionString: url });
  // A pending query is rejected separately.
  return client.on('error', () => {});
}

/** Opens a connection that lasts until `signal` aborts. */
export async function connectPostgres(url: string, signal: AbortSignal): Promise<PostgresClient> {
  const client = await createClient(url);
  signal.addEventListener('abort', () => client.connection.stream.destroy());
  await client.connect();
  return client;
}

/** Connects, does the work, and disconnects. Aborting `signal` breaks the connection. */
export async function usingPostgres<Result>(
  url: string,
  work: (client: PostgresClient) => Promise<Result>,
  signal?: AbortSignal,
): Promise<Result> {
  const client = await createClient(url);
  const disconnect = (): void => void client.connection.stream.destroy();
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
  isError(error) && 'severity' in error && 'code' in error ? String(error.code) : undefined;
