/**
 * Clients for one JetStream stream. The official library is configured not to reconnect or resend. Each set element is
 * a message, and a read returns the messages on the replica that serves it.
 */

import type { JetStreamClient } from '@nats-io/jetstream';
import type { NatsConnection } from '@nats-io/transport-node';
import type { ClientSetting, Endpoint, SystemClient } from '../../../harness/systems/container-system.ts';
import { importPeer } from '../../../harness/systems/peer-packages.ts';
import type { Json } from '../../../node-contract/message.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { reconnectingClient } from '../connections.ts';

export const clientPort = 4222;
export const streamName = 'ftest';
/** The subject pattern of the stream. */
export const subjects = 'ftest.*';

const connectTimeoutMs = 1000;
/** Longer than the harness waits for an op. */
const answerTimeoutMs = 60_000;

const load = () =>
  Promise.all([
    importPeer<typeof import('@nats-io/transport-node')>('@nats-io/transport-node', 'the clients of nats'),
    importPeer<typeof import('@nats-io/jetstream')>('@nats-io/jetstream', 'the clients of nats'),
  ]);

/** Connects, or rejects without having sent anything. */
export async function connect({ host, ports, tls }: Endpoint): Promise<NatsConnection> {
  const [{ connect: open }] = await load();
  // Without `host`, the certificate would be verified against `localhost`.
  const tlsOptions = tls && { ...tls, host };
  return open({
    servers: `${host}:${ports[clientPort]}`,
    reconnect: false,
    timeout: connectTimeoutMs,
    ...(tlsOptions && { tls: tlsOptions }),
  });
}

export async function makeStream(endpoint: Endpoint, replicas: number): Promise<void> {
  const [{ nuid }, { jetstreamManager }] = await load();
  // The library's generator of names outlives a run, so a simulated run would depend on the earlier ones.
  nuid.reset();
  const connection = await connect(endpoint);
  try {
    const manager = await jetstreamManager(connection);
    await manager.streams.add({ name: streamName, subjects: [subjects], num_replicas: replicas });
  } finally {
    await connection.close();
  }
}

const subjectOf = ({ key = null }: ServiceOp): string =>
  subjects.replace('*', Buffer.from(JSON.stringify(key)).toString('base64url'));

async function add(jetstream: JetStreamClient, op: ServiceOp): Promise<Outcome> {
  await jetstream.publish(subjectOf(op), JSON.stringify(op.value));
  return { type: 'ok' };
}

async function read(jetstream: JetStreamClient, op: ServiceOp): Promise<Outcome> {
  const consumer = await jetstream.consumers.get(streamName, { filter_subjects: subjectOf(op) });
  const { num_pending: count } = await consumer.info(true);
  const found: Json[] = [];
  if (count > 0) {
    for await (const message of await consumer.fetch({ max_messages: count })) found.push(message.json());
  }
  await consumer.delete();
  if (found.length < count) throw new Error(`${count - found.length} of ${count} messages were not delivered`);
  return { type: 'ok', value: found };
}

async function execute(op: ServiceOp, connection: NatsConnection): Promise<Outcome> {
  const [, { jetstream }] = await load();
  try {
    return await (op.f === 'read' ? read : add)(jetstream(connection, { timeout: answerTimeoutMs }), op);
  } catch (error) {
    // The library's name for "no responders": the server knows of no leader for the stream.
    if ((error as Error).name === 'JetStreamNotEnabled') return { type: 'fail', error: 'no responders' };
    // The metadata leader has answered that the stream does not exist, so none of its messages can be read.
    if (op.f === 'read' && (error as Error).name === 'StreamNotFoundError') return { type: 'ok', value: [] };
    throw error;
  }
}

export const openSet = ({ endpoint }: ClientSetting): SystemClient =>
  reconnectingClient(
    { open: () => connect(endpoint), isOpen: (each) => !each.isClosed(), close: (each) => void each.close() },
    execute,
  );
