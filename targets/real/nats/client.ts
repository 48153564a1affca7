/** Code shared by the clients of the one JetStream stream. The official library is configured not to reconnect or resend. */

import type { JetStreamClient } from '@nats-io/jetstream';
import type { NatsConnection } from '@nats-io/transport-node';
import { importPeer } from '../../../harness/systems/peer-packages.ts';
import type { ClientSetting, Endpoint, SystemClient } from '../../../harness/systems/server-definition.ts';
import type { ClientExchange, Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { reconnectingClient } from '../connections.ts';
import { padded } from '../padding.ts';
import { answerTimeoutMs } from './api.ts';
import { withExchangesRecorded } from './exchanges.ts';

export const clientPort = 4222;
export const streamName = 'ftest';
/** The subject pattern of the stream. */
export const subjects = 'ftest.*';

const connectTimeoutMs = 1000;

/** The user of the system account, which some operations need. */
export const systemUser = { user: 'system', pass: 'system' } as const;

export const load = () =>
  Promise.all([
    importPeer<typeof import('@nats-io/transport-node')>('@nats-io/transport-node', 'the clients of nats'),
    importPeer<typeof import('@nats-io/jetstream')>('@nats-io/jetstream', 'the clients of nats'),
  ]);

/** Connects, or rejects without having sent anything. */
export async function connect({ host, ports, tls }: Endpoint, user?: typeof systemUser): Promise<NatsConnection> {
  const [{ connect: open }] = await load();
  // Without `host`, the certificate would be verified against `localhost`.
  const tlsOptions = tls && { ...tls, host };
  return open({
    servers: `${host}:${ports[clientPort]}`,
    ...user,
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

export const subjectOf = ({ key = null }: ServiceOp): string =>
  subjects.replace('*', Buffer.from(JSON.stringify(key)).toString('base64url'));

/** The context in which an op executes. */
export interface OpContext {
  readonly connection: NatsConnection;
  readonly jetstream: JetStreamClient;
  readonly options: ClientSetting['options'];
}

/** Stores the op's value as a message. */
export async function publish(op: ServiceOp, { jetstream, options }: OpContext): Promise<Outcome> {
  await jetstream.publish(subjectOf(op), padded(JSON.stringify(op.value), options));
  return { type: 'ok' };
}

export const clientFactory =
  (perform: (op: ServiceOp, context: OpContext) => Promise<Outcome>) =>
  ({ endpoint, options }: ClientSetting): SystemClient => {
    /** Those of the op in flight. */
    let exchanges: ClientExchange[] = [];
    const open = async (): Promise<NatsConnection> => withExchangesRecorded(await connect(endpoint), () => exchanges);
    return reconnectingClient(
      { open, isOpen: (each) => !each.isClosed(), close: (each) => void each.close() },
      async (op, connection) => {
        const [, { jetstream }] = await load();
        exchanges = [];
        try {
          const context = { connection, options, jetstream: jetstream(connection, { timeout: answerTimeoutMs }) };
          const outcome = await perform(op, context);
          return { ...outcome, exchanges: [...exchanges, ...(outcome.exchanges ?? [])] };
        } catch (error) {
          // The library's name for "no responders": the server knows of no leader for the stream.
          if ((error as Error).name === 'JetStreamNotEnabled')
            return { type: 'fail', error: 'no responders', exchanges };
          throw error;
        }
      },
    );
  };
