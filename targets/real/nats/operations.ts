/**
 * The maintenance operations that an operator runs on a live cluster. None of them weakens a guarantee.
 *
 * @see https://docs.nats.io/running-a-nats-service/configuration/clustering/jetstream_clustering/administration
 */
import type { NatsConnection } from '@nats-io/transport-node';
import type { SystemOperation } from '../../../harness/systems/server-definition.ts';
import { usingUntil } from '../connections.ts';
import { request } from './api.ts';
import { connect, load, streamName, systemUser } from './client.ts';
import { updateStream } from './set-up.ts';
import { consumerName, consumerPath } from './work-queue.ts';

const connected =
  (work: (connection: NatsConnection) => Promise<unknown>, user?: typeof systemUser): SystemOperation['run'] =>
  (endpoint, signal) =>
    usingUntil(signal, connect(endpoint, user), work);

export const operations: readonly SystemOperation[] = [
  {
    name: 'step-down',
    summary: "Makes the stream's leader hand over to another replica.",
    nodesMin: 2,
    run: connected((connection) => request(connection, `$JS.API.STREAM.LEADER.STEPDOWN.${streamName}`)),
  },
  {
    name: 'step-down-consumer',
    summary: "Makes the durable consumer's leader hand over, if the workload has that consumer.",
    nodesMin: 2,
    run: connected(stepDownConsumer),
  },
  {
    name: 'step-down-meta',
    summary: "Makes the leader of the cluster's metadata hand over.",
    nodesMin: 2,
    run: connected((connection) => request(connection, '$JS.API.META.LEADER.STEPDOWN'), systemUser),
  },
  { name: 'snapshot', summary: 'Downloads a backup of the stream and its consumers.', run: connected(snapshot) },
  {
    name: 'update-stream',
    summary: "Changes the stream's description, so that every replica stores its configuration again.",
    run: connected((connection) => updateStream(connection, { description: `updated at ${Date.now()}` })),
  },
  {
    name: 'reload',
    summary: "Reloads the server's configuration. Needs 2.10.",
    run: connected(
      (connection) => request(connection, `$SYS.REQ.SERVER.${connection.info?.server_id}.RELOAD`),
      systemUser,
    ),
  },
];

async function stepDownConsumer(connection: NatsConnection): Promise<void> {
  type Names = { readonly consumers: readonly string[] | null };
  const { consumers } = await request<Names>(connection, `$JS.API.CONSUMER.NAMES.${streamName}`);
  if (consumers?.includes(consumerName)) await request(connection, `$JS.API.CONSUMER.LEADER.STEPDOWN.${consumerPath}`);
}

async function snapshot(connection: NatsConnection): Promise<void> {
  const [{ createInbox }] = await load();
  const chunks = connection.subscribe(createInbox());
  await request(connection, `$JS.API.STREAM.SNAPSHOT.${streamName}`, { deliver_subject: chunks.getSubject() });
  for await (const chunk of chunks) {
    if ((chunk.headers?.code ?? 0) >= 300) throw new Error(`the backup ended with ${chunk.headers?.description}`);
    if (chunk.data.length === 0) return;
    // The replies are the server's flow control.
    chunk.respond();
  }
  throw new Error('the connection closed during the backup');
}
