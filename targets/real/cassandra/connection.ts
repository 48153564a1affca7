/** Connections to one node, by Cassandra's own driver, which here neither repeats a statement nor turns to another node. */
import type { Client, types } from 'cassandra-driver';
import type { Endpoint } from '../../../harness/systems/container-system.ts';
import { optionalPackage } from '../../../harness/systems/peer-packages.ts';

export const nativePort = 9042;

export type Level = 'one' | 'quorum' | 'all' | 'serial';

export interface Connection {
  /** Prepares statements that have values. A condition is always weighed at SERIAL; `level` is then that of the commit. */
  ask(level: Level, statement: string, ...values: readonly string[]): Promise<types.ResultSet>;
  /** Breaks off what it is doing. */
  close(): void;
}

const connectTimeoutMs = 2000;

/**
 * Rejects where nobody answers.
 *
 * @param timestamps whose clock stamps writes: `client` or `server`.
 */
export async function connect({ host, ports, tls }: Endpoint, timestamps = 'client'): Promise<Connection> {
  const driver = await optionalPackage(
    'cassandra-driver',
    'the clients of cassandra',
    () => import('cassandra-driver'),
  );
  const { loadBalancing, retry } = driver.default.policies;
  const { consistencies } = driver.default.types;
  const address = `${host}:${ports[nativePort]}`;
  const client: Client = new driver.default.Client({
    contactPoints: [address],
    policies: {
      loadBalancing: new loadBalancing.AllowListPolicy(new loadBalancing.RoundRobinPolicy(), [address]),
      retry: new retry.FallthroughRetryPolicy(),
      // The driver takes null for none, though its types do not.
      ...(timestamps === 'server' ? { timestampGeneration: null as never } : {}),
    },
    // By itself the driver takes any certificate.
    ...(tls && { sslOptions: { ...tls, rejectUnauthorized: true } }),
    protocolOptions: { maxVersion: 4 },
    socketOptions: { connectTimeout: connectTimeoutMs },
    isMetadataSyncEnabled: false,
    monitorReporting: { enabled: false },
  });
  const close = (): void => void client.shutdown().catch(() => {});
  await client.connect().catch((error) => {
    close();
    throw error;
  });
  return {
    ask: (level, statement, ...values) =>
      client.execute(statement, [...values], {
        prepare: values.length > 0,
        consistency: consistencies[level],
        serialConsistency: consistencies.serial,
        // All rows in one answer: pages would be reads of their own.
        fetchSize: 2 ** 31 - 1,
      }),
    close,
  };
}
