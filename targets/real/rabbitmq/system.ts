/** RabbitMQ: a cluster with one quorum queue or one mirrored classic queue. */

import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import type { Guarantee } from '../../../node-contract/system.ts';
import { defineServer } from '../define-server.ts';
import { durable, guaranteeing, type Options, withoutFaults } from '../guarantees.ts';
import { until } from '../until.ts';
import { amqpPort, openQueue, queueName } from './client.ts';
import { leaderOf, makePolicy, makeQueue, managementPort, members, versionOf } from './management.ts';
import { nameOf, plan } from './plan.ts';

/** The ports of Erlang's port mapper and of inter-node traffic. */
const peerPorts = [4369, 25672];

/** The time limit for forming the cluster. */
const setUpTimeoutMs = 120_000;

const mirrored = withoutFaults(
  'the partitioned master of a mirrored queue keeps accepting messages, which are later lost',
);

const guaranteesWith = (options: Options): readonly Guarantee[] => [
  ...guaranteeing(options['x-queue-type'] === 'classic' ? mirrored : durable, 'total-queue', 'linearizable'),
  { property: 'recovery', ...durable },
];

export const rabbitmq = defineServer({
  name: 'rabbitmq',
  summary: 'RabbitMQ: a quorum queue or a mirrored classic queue.',
  sources: [
    'https://www.rabbitmq.com/docs/quorum-queues',
    'https://www.rabbitmq.com/docs/3.13/ha',
    'https://www.rabbitmq.com/docs/partitions',
    'https://aphyr.com/posts/315-call-me-maybe-rabbitmq',
  ],
  defaultWorkload: 'queue',
  options: [
    {
      name: 'x-queue-type',
      values: ['quorum', 'classic'],
      summary: 'Whether the queue is replicated by Raft, or mirrored to all nodes by a policy (ha-mode=all).',
    },
    {
      name: 'cluster_partition_handling',
      values: ['pause_minority', 'autoheal', 'ignore'],
      summary: 'How nodes react to a network partition.',
    },
  ],
  guaranteesWith,
  sizes: [3, 5],
  clientPorts: [amqpPort, managementPort],
  peerPorts,
  // A restarted node waits up to five minutes for its peers.
  recoveryMs: 300_000,
  plan,
  version: versionOf,
  async setUp(endpoints, options) {
    const reason = 'the nodes did not form a cluster';
    await until((signal) => isClusterFormed(endpoints, signal), setUpTimeoutMs, reason);
    const [first] = endpoints as readonly [Endpoint];
    const signal = AbortSignal.timeout(setUpTimeoutMs);
    if (options['x-queue-type'] === 'classic') {
      await makePolicy(first, signal, { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' });
      await makeQueue(queueName, first, signal, {});
    } else {
      const replicas = { 'x-quorum-initial-group-size': endpoints.length };
      await makeQueue(queueName, first, signal, { 'x-queue-type': 'quorum', ...replicas });
    }
  },
  async status(endpoint, signal) {
    const primary = (await leaderOf(queueName, endpoint, signal)) === nameOf(endpoint.node);
    return { role: primary ? 'leader' : 'follower', term: 0, primary };
  },
  async settled(endpoints, signal) {
    const leaders = await Promise.all(endpoints.map((endpoint) => leaderOf(queueName, endpoint, signal)));
    return (await isClusterFormed(endpoints, signal)) && leaders.every((leader) => leader === leaders[0]);
  },
  clients: { queue: openQueue },
});

/** Whether every node sees all nodes as running and unpartitioned. */
async function isClusterFormed(endpoints: readonly Endpoint[], signal: AbortSignal): Promise<boolean> {
  const all = await Promise.all(endpoints.map((endpoint) => members(endpoint, signal)));
  return all.every(
    (known) =>
      known.length === endpoints.length &&
      known.every(({ running, partitions = [] }) => running && partitions.length === 0),
  );
}
