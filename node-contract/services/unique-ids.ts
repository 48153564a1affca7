/**
 * A generator of unique ids.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/workloads.md#workload-unique-ids
 */
import type { Json } from '../message.ts';
import type { Service } from '../service.ts';
import { failure } from './errors.ts';

export const uniqueIds: Service = {
  name: 'unique-ids',
  summary: 'A generator of globally unique ids.',
  rpcs: [
    {
      request: '{"type": "generate"}',
      reply: '{"type": "generate_ok", "id": v}',
      summary: 'Returns a new id, which may be any JSON value except null.',
    },
  ],
  isRead: () => false,
  request(op, msgId) {
    if (op.f !== 'generate') throw new RangeError(`the unique-ids service supports generate, not ${op.f}`);
    return { type: 'generate', msg_id: msgId };
  },
  outcome(op, reply) {
    const { id } = reply as { readonly id?: Json };
    if (reply.type === 'generate_ok' && id !== undefined && id !== null) return { type: 'ok', value: id };
    return failure(op, reply, false, 'generate_ok with an id or an error');
  },
};
