/** MySQL without failover. The first node is the source, and the others replicate its binary log. */

import { defaultDataFolder, type Endpoint } from '../../../harness/systems/server-definition.ts';
import { tlsFilesBeside } from '../../../harness/systems/tls.ts';
import { using } from '../connections.ts';
import { defineServer } from '../define-server.ts';
import { connect, database, isRolledBack, mariadbPort as port } from '../galera/connection.ts';
import { isolationOption } from '../postgres/connection.ts';
import { queryOnce, queryValue } from '../sql/connection.ts';
import { clientsOf } from '../sql/services.ts';
import { until } from '../until.ts';
import { makeDatabase } from './database.ts';
import { guaranteesWith } from './guarantees.ts';
import { plan } from './plan.ts';

/** The time limit for the tables to reach the replicas. */
const firstCopyMs = 40_000;

export const mysql = defineServer({
  name: 'mysql',
  summary: 'MySQL with replicas: transactions, registers, sets, counters, and a bank.',
  sources: ['https://jepsen.io/analyses/mysql-8.0.34', 'https://bugs.mysql.com/bug.php?id=117797'],
  defaultWorkload: 'list-append',
  options: [
    isolationOption,
    {
      name: 'reads',
      values: ['source', 'replica'],
      summary: 'Whether read-only transactions go to the source or to the client’s own node.',
    },
    {
      name: 'innodb_flush_log_at_trx_commit',
      values: ['1', '2', '0'],
      summary: 'Whether the redo log is synced before a commit is acknowledged, only written, or neither.',
    },
    {
      name: 'sync_binlog',
      values: ['1', '0'],
      summary: 'Whether the binary log is synced before a commit is acknowledged.',
    },
  ],
  guaranteesWith,
  sizes: [3, 1, 2, 5],
  clientPorts: [port],
  peerPorts: [port],
  clientRouting: 'cluster',
  plan,
  version: (endpoint) => queryValue(connect(endpoint), 'SELECT VERSION()'),
  ready: async (endpoint) => (await variableOf(endpoint, 'gtid_mode')) === 'ON',
  async setUp(endpoints) {
    const [source, ...replicas] = endpoints as [Endpoint, ...Endpoint[]];
    await Promise.all([using(connect(source), makeDatabase), ...replicas.map((replica) => follow(replica, source))]);
    await until(() => settled(endpoints), firstCopyMs, 'the replicas did not receive the tables');
  },
  async status(endpoint) {
    const primary = (await variableOf(endpoint, 'super_read_only')) === 0;
    return { role: primary ? 'source' : 'replica', term: 0, primary };
  },
  settled,
  clients: clientsOf({
    connect: ({ endpoint, endpoints: [source], options }, readsOnly) =>
      connect(readsOnly && options.reads === 'replica' ? endpoint : (source as Endpoint), { database }),
    isRolledBack,
  }),
});

const variableOf = async (endpoint: Endpoint, name: string): Promise<unknown> =>
  (await queryOnce(connect(endpoint), `SELECT @@GLOBAL.${name} AS value`))[0]?.value;

/** Whether all servers have applied the same transactions. */
async function settled(endpoints: readonly Endpoint[]): Promise<boolean> {
  return new Set(await Promise.all(endpoints.map((endpoint) => variableOf(endpoint, 'gtid_executed')))).size === 1;
}

/** Starts replication. The setting is persistent, so the replica resumes after a kill. */
function follow(replica: Endpoint, { host, inside = host, tls }: Endpoint): Promise<void> {
  const verified = [
    'SOURCE_SSL = 1',
    `SOURCE_SSL_CA = '${tlsFilesBeside(defaultDataFolder).caFile}'`,
    'SOURCE_SSL_VERIFY_SERVER_CERT = 1',
  ];
  const settings = [
    `SOURCE_HOST = '${inside}'`,
    "SOURCE_USER = 'root'",
    'SOURCE_AUTO_POSITION = 1',
    // Retry every second for a day, so that the replica outlasts any fault.
    'SOURCE_CONNECT_RETRY = 1',
    'SOURCE_RETRY_COUNT = 86400',
    ...(tls === undefined ? ['SOURCE_SSL = 0'] : verified),
  ];
  return using(connect(replica), async (connection) => {
    await connection.query(`CHANGE REPLICATION SOURCE TO ${settings.join(', ')}`);
    await connection.query('START REPLICA');
  });
}
