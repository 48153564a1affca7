/** Adapts the one stream to the service of a run, so that roles, digests, and operations always refer to the tested data. */
import type { NatsConnection } from '@nats-io/transport-node';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import type { ServiceName } from '../../../node-contract/service.ts';
import { usingUntil } from '../connections.ts';
import type { Options } from '../guarantees.ts';
import { tunedValue } from '../tuning.ts';
import { until } from '../until.ts';
import { request } from './api.ts';
import { connect, streamName } from './client.ts';
import { ackWait, history, maxAckPending } from './tuning.ts';
import { consumerName, consumerPath } from './work-queue.ts';

const setUpTimeoutMs = 25_000;

export async function updateStream(connection: NatsConnection, changes: object): Promise<void> {
  const { config } = await request<{ readonly config: object }>(connection, `$JS.API.STREAM.INFO.${streamName}`);
  await request(connection, `$JS.API.STREAM.UPDATE.${streamName}`, { ...config, ...changes });
}

const makeBucket = (connection: NatsConnection, options: Options): Promise<void> =>
  updateStream(connection, { max_msgs_per_subject: tunedValue(history, options), discard: 'new' });

const makeConsumer = (connection: NatsConnection, options: Options): Promise<void> =>
  request(connection, `$JS.API.CONSUMER.DURABLE.CREATE.${consumerPath}`, {
    stream_name: streamName,
    config: {
      durable_name: consumerName,
      ack_policy: 'explicit',
      ack_wait: tunedValue(ackWait, options) * 1e6,
      max_ack_pending: tunedValue(maxAckPending, options),
    },
  });

export async function setUpService(
  service: ServiceName,
  [first]: readonly Endpoint[],
  options: Options,
): Promise<void> {
  if (service !== 'register' && service !== 'work-queue') return;
  const make = service === 'register' ? makeBucket : makeConsumer;
  await until(
    (signal) => usingUntil(signal, connect(first!), (connection) => make(connection, options).then(() => true)),
    setUpTimeoutMs,
    `could not prepare the stream for the service ${service}`,
  );
}
