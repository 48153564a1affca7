/**
 * Grow-only sets. This is Maelstrom's g-set, with an optional key.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/workloads.md#workload-g-set
 */
import { isList } from '../exact-json.ts';
import type { Json } from '../message.ts';
import type { Service } from '../service.ts';
import { acknowledgement, failure } from './errors.ts';
import { onKey } from './keyed.ts';

export const set: Service = {
  name: 'set',
  summary: 'A grow-only set, or one set per key. Maelstrom calls it g-set.',
  rpcs: [
    {
      request: '{"type": "add", "element": v}',
      reply: '{"type": "add_ok"}',
      summary: 'Adds a string or a number. The corresponding op is add or write. The key is optional.',
    },
    {
      request: '{"type": "read"}',
      reply: '{"type": "read_ok", "value": [v]}',
      summary: 'Returns all elements. The key is optional.',
    },
  ],
  isRead: (f) => f === 'read',
  request(op, msgId) {
    if (op.f === 'read') return onKey(op, { type: 'read', msg_id: msgId });
    if (op.f !== 'add' && op.f !== 'write')
      throw new RangeError(`the set service supports add, write, and read, not ${op.f}`);
    return onKey(op, { type: 'add', element: op.value, msg_id: msgId });
  },
  outcome(op, reply) {
    if (op.f !== 'read') return acknowledgement(op, reply, 'add_ok');
    const { value } = reply as { readonly value?: Json };
    if (reply.type === 'read_ok' && isList(value)) return { type: 'ok', value: value ?? [] };
    return failure(op, reply, true, 'read_ok with a list of elements or an error');
  },
};
