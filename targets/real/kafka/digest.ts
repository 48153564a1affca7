/**
 * Checksums of the end of each log, which is fetched from every in-sync replica. Only messages below all their high watermarks
 * count, because a replica may still truncate later ones.
 */
import { differingDigests, type ReplicaDigest } from '../../../checkers/properties/convergence.ts';
import { sha256Of } from '../../../harness/support/hashes.ts';
import { reachPort } from '../../../harness/systems/reach.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { usingUntil } from '../connections.ts';
import { Broker } from './broker.ts';
import { clientPort, topicOf } from './client.ts';
import { brokerIdOf } from './plan.ts';
import { endOffsetOf, recordsIn } from './records.ts';

/** Bounds the cost, because each segment takes one request. */
const offsetsMax = 200;

type Replica = { readonly node: string; readonly broker: Broker };

const checksumOf = (texts: readonly string[]): string => sha256Of(texts.join('\n')).slice(0, 12);

async function messagesOf(broker: Broker, topic: string, from: number, to: number): Promise<readonly string[]> {
  const messages: string[] = [];
  for (let next = from; next < to; ) {
    const { batches } = await broker.fetchLocal(topic, next);
    for (const { offset, value } of recordsIn(batches))
      if (offset >= next && offset < to) messages.push(`${offset} ${value}`);
    if (endOffsetOf(batches) <= next) throw new Error(`a replica of ${topic} returned nothing at offset ${next}`);
    next = endOffsetOf(batches);
  }
  return messages;
}

async function digestsOfLog(topic: string, replicas: readonly Replica[]): Promise<readonly ReplicaDigest[]> {
  const starts = await Promise.all(replicas.map(({ broker }) => broker.fetchLocal(topic, 0)));
  const to = Math.min(...starts.map(({ highWatermark }) => highWatermark));
  const from = Math.max(0, to - offsetsMax);
  return Promise.all(
    replicas.map(async ({ node, broker }) => ({
      node,
      position: `offset ${to} of ${topic}`,
      digest: checksumOf(await messagesOf(broker, topic, from, to)),
    })),
  );
}

/** Brokers hold different logs, so this returns the digests of the first log that differs, or otherwise one for all logs. */
async function compareLogs(brokers: readonly Replica[]): Promise<readonly ReplicaDigest[]> {
  const { partitions } = await brokers[0]!.broker.metadata();
  const agreed: ReplicaDigest[] = [];
  for (const { topic, inSync } of partitions) {
    const replicas = brokers.filter(({ node }) => inSync.includes(brokerIdOf(node)));
    if (!topic.startsWith(topicOf('')) || replicas.length < 2) continue;
    const found = await digestsOfLog(topic, replicas);
    if (differingDigests(found) !== undefined) return found;
    agreed.push(...found);
  }
  const position = `the high watermarks ${checksumOf(agreed.map((each) => each.position))}`;
  const digest = checksumOf(agreed.map((each) => each.digest));
  return [...new Set(agreed.map(({ node }) => node))].map((node) => ({ node, position, digest }));
}

export function digests(endpoints: readonly Endpoint[], signal: AbortSignal): Promise<readonly ReplicaDigest[]> {
  const connectRest = (connected: readonly Replica[]): Promise<readonly ReplicaDigest[]> => {
    const next = endpoints[connected.length];
    if (next === undefined) return compareLogs(connected);
    return usingUntil(signal, Broker.open(reachPort(next, clientPort)), (broker) =>
      connectRest([...connected, { node: next.node, broker }]),
    );
  };
  return connectRest([]);
}
