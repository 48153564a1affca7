/** MariaDB with Galera. Every node accepts reads and writes, and transactions are certified at commit. */

import { type Endpoint, recoveryAfter } from '../../../harness/systems/server-definition.ts';
import { using } from '../connections.ts';
import { defineServer } from '../define-server.ts';
import { makeDatabase } from '../mysql/database.ts';
import { queryOnce, queryValue } from '../sql/connection.ts';
import { clientsOf } from '../sql/services.ts';
import { connect, database, isRolledBack, mariadbPort } from './connection.ts';
import { guaranteesWith } from './guarantees.ts';
import { peerPorts, plan } from './plan.ts';

/** Returns the node's status variables, such as `wsrep_ready`. */
async function fetchStatus(endpoint: Endpoint): Promise<ReadonlyMap<string, string>> {
  const rows = await queryOnce(connect(endpoint), "SHOW GLOBAL STATUS LIKE 'wsrep_%'");
  return new Map(rows.map(({ Variable_name: name, Value: value }) => [name as string, value as string]));
}

/** Whether all nodes are in one group and have applied the same transactions. */
async function settled(endpoints: readonly Endpoint[]): Promise<boolean> {
  const all = await Promise.all(endpoints.map(fetchStatus));
  return all.every(
    (status) =>
      status.get('wsrep_local_state_comment') === 'Synced' &&
      status.get('wsrep_cluster_size') === String(endpoints.length) &&
      status.get('wsrep_last_committed') === all[0]?.get('wsrep_last_committed'),
  );
}

export const galera = defineServer({
  name: 'galera',
  summary: 'MariaDB with Galera: multi-primary transactions, registers, sets, counters, and a bank.',
  sources: [
    'https://mariadb.com/kb/en/galera-cluster-system-variables/',
    'https://jepsen.io/blog/2026-03-16-mariadb-galera-cluster-12.1.2',
  ],
  defaultWorkload: 'set',
  options: [
    {
      name: 'isolation',
      values: ['repeatable-read', 'serializable', 'read-committed'],
      summary: 'The isolation level of all transactions, within a node.',
    },
    {
      name: 'innodb_snapshot_isolation',
      values: ['OFF', 'ON'],
      summary: 'Whether a transaction is aborted if it updates a row that changed after its snapshot.',
    },
    {
      name: 'wsrep_sync_wait',
      values: ['0', '7'],
      summary: 'With 7, reads and writes wait until the node has applied the commits of other nodes.',
    },
    {
      name: 'innodb_flush_log_at_trx_commit',
      values: ['1', '0'],
      summary: 'With 1, a transaction is synced to disk before it is acknowledged.',
    },
  ],
  guaranteesWith,
  sizes: [3, 5],
  clientPorts: [mariadbPort],
  peerPorts,
  recoveryMs: recoveryAfter({ 'evs.inactive_timeout': 15_000 }),
  plan,
  async version(endpoint) {
    const mariadb = await queryValue(connect(endpoint), 'SELECT VERSION()');
    return `${(await fetchStatus(endpoint)).get('wsrep_provider_version')} with ${mariadb}`;
  },
  ready: async (endpoint) => (await fetchStatus(endpoint)).get('wsrep_ready') === 'ON',
  setUp: ([first]) => using(connect(first as Endpoint), (connection) => makeDatabase(connection, 'utf8mb4_nopad_bin')),
  settled,
  clients: clientsOf({ connect: ({ endpoint }) => connect(endpoint, { database }), isRolledBack }),
});
