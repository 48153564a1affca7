/** A FIFO queue. */
import type { Json } from '../message.ts';
import type { Service } from '../service.ts';
import { acknowledgement, failure } from './errors.ts';

export const queue: Service = {
  name: 'queue',
  summary: 'A first-in, first-out queue.',
  rpcs: [
    {
      request: '{"type": "enqueue", "value": v}',
      reply: '{"type": "enqueue_ok"}',
      summary: 'Appends a non-null element.',
    },
    {
      request: '{"type": "dequeue"}',
      reply: '{"type": "dequeue_ok", "value": v}',
      summary: 'Removes and returns the first element, or null if the queue is empty.',
    },
  ],
  isRead: () => false,
  request(op, msgId) {
    if (op.f === 'dequeue') return { type: 'dequeue', msg_id: msgId };
    if (op.f !== 'enqueue') throw new RangeError(`the queue service supports enqueue and dequeue, not ${op.f}`);
    return { type: 'enqueue', value: op.value, msg_id: msgId };
  },
  outcome(op, reply) {
    if (op.f === 'enqueue') return acknowledgement(op, reply, 'enqueue_ok');
    const { value } = reply as { readonly value?: Json };
    if (reply.type === 'dequeue_ok' && value !== undefined) return { type: 'ok', value };
    return failure(op, reply, false, 'dequeue_ok with an element or null, or an error');
  },
};
