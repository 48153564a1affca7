/** Cassandra: a ring with three replicas of each row. */

import { type Endpoint, recoveryAfter } from '../../../harness/systems/server-definition.ts';
import { using } from '../connections.ts';
import { defineServer } from '../define-server.ts';
import { until } from '../until.ts';
import { clientFactory } from './client.ts';
import { type Connection, connect, nativePort } from './connection.ts';
import { guaranteesWith } from './guarantees.ts';
import { plan, storagePort } from './plan.ts';
import { register, schema, set } from './rows.ts';

/** The time limit for each step of `setUp`. */
const setUpTimeoutMs = 50_000;

export const cassandra = defineServer({
  name: 'cassandra',
  summary: 'Cassandra: registers and sets, using lightweight transactions or quorums.',
  sources: [
    'https://docs.datastax.com/en/cassandra/2.1/cassandra/dml/dml_tunable_consistency_c.html',
    'https://docs.datastax.com/en/datastax-drivers/developing/query-timestamps.html',
    'https://aphyr.com/tags/Cassandra',
  ],
  defaultWorkload: 'register',
  options: [
    {
      name: 'consistency',
      values: ['SERIAL', 'QUORUM', 'ALL', 'ONE'],
      summary: 'SERIAL uses lightweight transactions. The other levels set how many replicas must respond.',
    },
    {
      name: 'timestamps',
      values: ['client', 'server'],
      summary: 'Which clock timestamps plain writes: the one that all clients share, or the coordinator’s.',
    },
    {
      name: 'paxos_variant',
      values: ['v2', 'v1'],
      summary: 'The Paxos implementation for lightweight transactions.',
    },
    {
      name: 'commitlog_sync',
      values: ['batch', 'periodic'],
      summary: 'Whether a replica syncs its commit log before acknowledging a write, or every 10 s.',
    },
  ],
  guaranteesWith,
  sizes: [3, 5],
  clientPorts: [nativePort],
  peerPorts: [storagePort],
  recoveryMs: recoveryAfter({ internode_tcp_user_timeout: 30_000 }),
  // The default commit_failure_policy stops the node's services, but leaves its JVM running.
  haltedInLog: /Commit disk failure policy is stop/,
  plan,
  async version(endpoint) {
    const { execute, close } = await connect(endpoint);
    const { rows } = await execute('one', 'SELECT release_version FROM system.local').finally(close);
    return rows[0]?.release_version;
  },
  async setUp(endpoints) {
    const waitFor = (subject: string, matches: () => Promise<boolean>): Promise<void> =>
      until(matches, setUpTimeoutMs, `the nodes did not learn about ${subject}`);
    await waitFor('each other', () => holdsOnAll(endpoints, (node) => knowsPeers(node, endpoints.length - 1)));
    await waitFor('the schema', () => holdsOnAll(endpoints.slice(0, 1), makeTables));
    await waitFor('the tables', () => holdsOnAll(endpoints, readsAllOf('ftest.sets')));
  },
  // Probe an empty table with three replicas. Reading the workload's rows at ALL would trigger read repair.
  settled: (endpoints) => holdsOnAll(endpoints, readsAllOf('system_distributed.view_build_status')),
  clients: { register: clientFactory(register), set: clientFactory(set) },
});

/** Whether `matches` holds on every node. Opens a new connection to each. */
async function holdsOnAll(
  endpoints: readonly Endpoint[],
  matches: (node: Connection) => Promise<boolean>,
): Promise<boolean> {
  const answers = endpoints.map((endpoint) => using(connect(endpoint), matches));
  return (await Promise.all(answers)).every(Boolean);
}

async function knowsPeers({ execute }: Connection, peers: number): Promise<boolean> {
  const { rows } = await execute('one', 'SELECT tokens FROM system.peers');
  return rows.filter(({ tokens }) => tokens !== null).length === peers;
}

async function makeTables({ execute }: Connection): Promise<boolean> {
  for (const statement of schema) await execute('one', statement);
  return true;
}

/** Reads a table at ALL, which rejects unless every replica has the table and responds. */
const readsAllOf =
  (table: string) =>
  ({ execute }: Connection): Promise<boolean> =>
    execute('all', `SELECT * FROM ${table}`).then(() => true);
