/** Connections to a single node. The driver is configured not to retry statements or fail over to other nodes. */
import type { Client, types } from 'cassandra-driver';
import { importPeer } from '../../../harness/systems/peer-packages.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';

export const nativePort = 9042;

export type Level = 'one' | 'quorum' | 'all' | 'serial';

export interface Connection {
  /**
   * Executes a statement, as a prepared statement if it has values. Conditions are always evaluated at SERIAL, and
   * `level` then applies to the commit.
   */
  execute(level: Level, statement: string, ...values: readonly string[]): Promise<types.ResultSet>;
  /** Closes the connection and abandons requests in flight. */
  close(): void;
}

const connectTimeoutMs = 2000;

/**
 * Connects to a node, and rejects if it is unreachable.
 *
 * @param timestamps which clock timestamps writes: `client` or `server`.
 */
export async function connect({ host, ports, tls }: Endpoint, timestamps = 'client'): Promise<Connection> {
  const driver = await importPeer<typeof import('cassandra-driver')>('cassandra-driver', 'the clients of cassandra');
  const { loadBalancing, retry } = driver.policies;
  const { consistencies } = driver.types;
  const address = `${host}:${ports[nativePort]}`;
  const client: Client = new driver.Client({
    contactPoints: [address],
    policies: {
      loadBalancing: new loadBalancing.AllowListPolicy(new loadBalancing.RoundRobinPolicy(), [address]),
      retry: new retry.FallthroughRetryPolicy(),
      // The driver accepts null to disable client timestamps, although its types do not allow it.
      ...(timestamps === 'server' ? { timestampGeneration: null as never } : {}),
    },
    // By default the driver accepts any certificate.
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
    execute: (level, statement, ...values) =>
      client.execute(statement, [...values], {
        prepare: values.length > 0,
        consistency: consistencies[level],
        serialConsistency: consistencies.serial,
        // Disable paging, because each page would be a separate read.
        fetchSize: 2 ** 31 - 1,
      }),
    close,
  };
}
