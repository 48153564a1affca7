/**
 * One durable pull consumer with explicit acknowledgments, which all clients share. A client acknowledges only a message that it
 * returns, so the consumer must deliver the message of any other dequeue again.
 *
 * @see https://docs.nats.io/nats-concepts/jetstream/consumers
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection } from '@nats-io/transport-node';
import type { Outcome } from '../../../node-contract/service.ts';
import { failed } from '../connections.ts';
import { dispatch } from '../ops.ts';
import { clientFactory, publish, streamName } from './client.ts';

export const consumerName = 'workers';
export const consumerPath = `${streamName}.${consumerName}`;

/** Shorter than an op's timeout, because a dequeue with an unknown outcome would excuse the loss of a message. */
const timeout = 900;
/** Slows down a drain that has to wait for a redelivery or a leader. */
const failurePauseMs = 50;
/** How long the server holds a pull that may wait, in nanoseconds. */
const expires = 200_000_000;

type ConsumerInfo = {
  readonly num_pending?: number;
  readonly num_ack_pending?: number;
  readonly delivered?: { readonly stream_seq: number };
  readonly cluster?: { readonly leader?: string };
};

type StreamInfo = { readonly state?: { readonly last_seq: number } };

const ask = async <Info>(connection: NatsConnection, subject: string): Promise<Info> =>
  (await connection.request(`$JS.API.${subject}`, '', { timeout })).json<Info>();

/**
 * The server answers `no_wait` and reports `num_pending` from a counter, which lags behind an acknowledged message. In 2.10.23 it
 * also stays too low after a failed delivery, as to a pull that has timed out. So if the stream has a later message than the consumer
 * has delivered, a second pull waits, which makes the server read the stream.
 */
export async function pull(connection: NatsConnection, waits = false): Promise<Outcome> {
  // A message arrives with its original subject, which the library's shared inbox cannot match to the request.
  const next = JSON.stringify({ batch: 1, ...(waits ? { expires } : { no_wait: true }) });
  const message = await connection.request(`$JS.API.CONSUMER.MSG.NEXT.${consumerPath}`, next, { timeout, noMux: true });
  if (message.data.length > 0) {
    message.respond('+ACK');
    return { type: 'ok', value: message.json() };
  }
  const [info, { state }] = await Promise.all([
    ask<ConsumerInfo>(connection, `CONSUMER.INFO.${consumerPath}`),
    ask<StreamInfo>(connection, `STREAM.INFO.${streamName}`),
  ]);
  const hasLeader = info.cluster === undefined || info.cluster.leader !== undefined;
  const isEmpty = message.headers?.code === (waits ? 408 : 404) && info.num_pending === 0 && info.num_ack_pending === 0;
  if (!hasLeader || !isEmpty || state === undefined)
    throw new Error('no message was delivered, but some may be pending');
  const isBehind = (info.delivered?.stream_seq ?? 0) < state.last_seq;
  return isBehind && !waits ? pull(connection, true) : { type: 'ok', value: null };
}

export const openWorkQueue = clientFactory(
  dispatch({
    enqueue: publish,
    dequeue: (_, { connection }) => pull(connection).catch((error) => sleep(failurePauseMs, failed(error))),
  }),
);
