/**
 * Counters that clients add to and read. This is Maelstrom's g-counter and pn-counter, with an optional key.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/workloads.md#workload-pn-counter
 */
import { isInteger } from '../exact-json.ts';
import type { Json } from '../message.ts';
import type { Service } from '../service.ts';
import { acknowledgement, failure } from './errors.ts';
import { onKey } from './keyed.ts';

export const counter: Service = {
  name: 'counter',
  summary: 'A counter, or one counter per key. Maelstrom calls it pn-counter.',
  rpcs: [
    {
      request: '{"type": "add", "delta": n}',
      reply: '{"type": "add_ok"}',
      summary: 'Adds an integer, which may be negative. The key is optional.',
    },
    {
      request: '{"type": "read"}',
      reply: '{"type": "read_ok", "value": n}',
      summary: 'Returns the sum, which is initially 0. The key is optional.',
    },
  ],
  isRead: (f) => f === 'read',
  request(op, msgId) {
    if (op.f === 'read') return onKey(op, { type: 'read', msg_id: msgId });
    if (op.f !== 'add') throw new RangeError(`the counter service supports add and read, not ${op.f}`);
    return onKey(op, { type: 'add', delta: op.value, msg_id: msgId });
  },
  outcome(op, reply) {
    if (op.f === 'add') return acknowledgement(op, reply, 'add_ok');
    const { value } = reply as { readonly value?: Json };
    if (reply.type === 'read_ok' && isInteger(value)) return { type: 'ok', value };
    return failure(op, reply, true, 'read_ok with a whole number or an error');
  },
};
