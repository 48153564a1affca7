/**
 * The maintenance operations that an operator runs on a live cluster. None of them weakens a guarantee.
 *
 * @see https://kafka.apache.org/documentation/#basic_ops
 */

import { reachPort } from '../../../harness/systems/reach.ts';
import type { SystemOperation } from '../../../harness/systems/server-definition.ts';
import { usingUntil } from '../connections.ts';
import { Broker } from './broker.ts';
import { clientPort } from './client.ts';
import { brokerIdOf, replicationFactor } from './plan.ts';

const connected =
  (work: (broker: Broker, id: number) => Promise<void>): SystemOperation['run'] =>
  (endpoint, signal) =>
    usingUntil(signal, Broker.open(reachPort(endpoint, clientPort)), (broker) =>
      work(broker, brokerIdOf(endpoint.node)),
    );

export const operations: readonly SystemOperation[] = [
  {
    name: 'elect-leaders',
    summary: 'Returns each partition to its preferred leader, if that is in sync.',
    run: connected((broker) => broker.electPreferredLeaders()),
  },
  {
    name: 'reassign',
    summary:
      'Makes the broker the leader of all partitions, and so the coordinator. Moves a replica to it if it has none.',
    run: connected(reassign),
  },
];

async function reassign(broker: Broker, id: number): Promise<void> {
  for (const { topic, index, replicas } of (await broker.metadata()).partitions) {
    if (replicas[0] === id) continue;
    // During a reassignment, the list has both the new and the old replicas.
    await broker.reassign(topic, index, [...new Set([id, ...replicas])].slice(0, replicationFactor));
  }
  await broker.electPreferredLeaders();
}
