/**
 * Echo: a node returns the value that it receives.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/workloads.md#workload-echo
 */
import type { Json } from '../message.ts';
import type { Service } from '../service.ts';
import { failure } from './errors.ts';

export const echo: Service = {
  name: 'echo',
  summary: 'A node returns the value that it receives.',
  rpcs: [
    {
      request: '{"type": "echo", "echo": v}',
      reply: '{"type": "echo_ok", "echo": v}',
      summary: 'Returns the same value.',
    },
  ],
  isRead: (f) => f === 'echo',
  request(op, msgId) {
    if (op.f !== 'echo') throw new RangeError(`the echo service supports echo, not ${op.f}`);
    return { type: 'echo', echo: op.value, msg_id: msgId };
  },
  outcome(op, reply) {
    const { echo: value } = reply as { readonly echo?: Json };
    if (reply.type === 'echo_ok' && value !== undefined) return { type: 'ok', value };
    return failure(op, reply, true, 'echo_ok with what was sent or an error');
  },
};
