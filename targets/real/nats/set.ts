/** Sets, in which each element is a message. A read returns the messages on the replica that serves it. */
import type { JetStreamClient } from '@nats-io/jetstream';
import type { Json } from '../../../node-contract/message.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { clientFactory, publish, streamName, subjectOf } from './client.ts';

async function read(jetstream: JetStreamClient, op: ServiceOp): Promise<Outcome> {
  const consumer = await jetstream.consumers.get(streamName, { filter_subjects: subjectOf(op) });
  const { num_pending: count } = await consumer.info(true);
  const found: Json[] = [];
  if (count > 0) {
    for await (const message of await consumer.fetch({ max_messages: count })) found.push(message.json());
  }
  await consumer.delete();
  if (found.length < count) throw new Error(`${count - found.length} of ${count} messages were not delivered`);
  // The messages arrive on a subscription, which the connection does not record.
  const exchanges = count === 0 ? [] : [{ request: `fetch ${count} messages`, reply: JSON.stringify(found) }];
  return { type: 'ok', value: found, exchanges };
}

export const openSet = clientFactory((op, context) => {
  if (op.f !== 'read') return publish(op, context);
  return read(context.jetstream, op).catch((error: Error) => {
    // The metadata leader has answered that the stream does not exist, so none of its messages can be read.
    if (error.name === 'StreamNotFoundError') return { type: 'ok', value: [] };
    throw error;
  });
});
