/** Readiness checks that use only Kafka's protocol. */

import { reachAmong, reachPort } from '../../../harness/systems/reach.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { using } from '../connections.ts';
import { until } from '../until.ts';
import { Broker, type Metadata, type Partition } from './broker.ts';
import { clientPort, topicOf } from './client.ts';
import { confirmationTopic } from './group.ts';

const setUpTimeoutMs = 60_000;

const metadataOf = (endpoints: readonly Endpoint[], topics?: readonly string[]): Promise<readonly Metadata[]> =>
  Promise.all(
    endpoints.map((each) => using(Broker.open(reachPort(each, clientPort)), (broker) => broker.metadata(topics))),
  );

/** Whether every broker knows all other brokers and the leaders of `topics`. */
async function isClusterFormed(endpoints: readonly Endpoint[], topics: readonly string[]): Promise<boolean> {
  const all = await metadataOf(endpoints, topics);
  return all.every(({ brokers, partitions }) => {
    const isLed = (name: string) => partitions.some(({ topic, leader }) => topic === name && leader !== -1);
    return brokers.size === endpoints.length && topics.every(isLed);
  });
}

/** Returns a `setUp` function that creates the first log, the confirmation topic, and `topics`. */
export const setUpWith =
  (...topics: readonly string[]) =>
  (endpoints: readonly Endpoint[]): Promise<void> =>
    until(
      () => isClusterFormed(endpoints, [topicOf('0'), confirmationTopic, ...topics]),
      setUpTimeoutMs,
      'the brokers did not find each other',
    );

const isFullyReplicated = ({ leader, replicas, inSync }: Partition): boolean =>
  leader !== -1 && inSync.length === replicas.length;

/**
 * Whether all replicas are in sync, all brokers agree on the leaders, and no open transaction hides the end of a log.
 */
export async function settled(endpoints: readonly Endpoint[]): Promise<boolean> {
  const all = await metadataOf(endpoints);
  const leaders = all.map(({ partitions }) => partitions.map(({ topic, leader }) => `${topic} ${leader}`).sort());
  if (new Set(leaders.map(String)).size > 1 || !all.every(({ partitions }) => partitions.every(isFullyReplicated)))
    return false;
  const [{ brokers, partitions }] = all as [Metadata];
  const reach = reachAmong(endpoints);
  const logs = partitions.filter(({ topic }) => topic.startsWith(topicOf('')));
  const fetches = [...brokers].map(([id, address]) => {
    const led = logs.filter(({ leader }) => leader === id);
    return using(Broker.open(reach(address)), (broker) => Promise.all(led.map(({ topic }) => broker.fetch(topic, 0))));
  });
  return (await Promise.all(fetches)).flat().every(({ error, hasOpenTransaction }) => !error && !hasOpenTransaction);
}
