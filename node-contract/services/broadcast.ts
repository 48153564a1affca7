/**
 * Broadcast: a message that is sent to one node must reach all of them.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/workloads.md#workload-broadcast
 */
import { isList } from '../exact-json.ts';
import type { Json } from '../message.ts';
import type { Service } from '../service.ts';
import { acknowledgement, failure } from './errors.ts';

export const broadcast: Service = {
  name: 'broadcast',
  summary: 'Messages that are sent to one node and must reach all nodes.',
  rpcs: [
    {
      request: '{"type": "topology", "topology": {"n1": ["n2"], "n2": ["n1"]}}',
      reply: '{"type": "topology_ok"}',
      summary: 'Suggests the neighbours of every node. It is sent to each node after init.',
    },
    {
      request: '{"type": "broadcast", "message": v}',
      reply: '{"type": "broadcast_ok"}',
      summary: 'Submits a message that must reach all other nodes.',
    },
    {
      request: '{"type": "read"}',
      reply: '{"type": "read_ok", "messages": [v]}',
      summary: 'Returns all messages that the node has received.',
    },
  ],
  isRead: (f) => f === 'read',
  request(op, msgId) {
    if (op.f === 'read') return { type: 'read', msg_id: msgId };
    if (op.f !== 'broadcast') throw new RangeError(`the broadcast service supports broadcast and read, not ${op.f}`);
    return { type: 'broadcast', message: op.value, msg_id: msgId };
  },
  outcome(op, reply) {
    if (op.f !== 'read') return acknowledgement(op, reply, 'broadcast_ok');
    const { messages } = reply as { readonly messages?: Json };
    if (reply.type === 'read_ok' && isList(messages)) return { type: 'ok', value: messages ?? [] };
    return failure(op, reply, true, 'read_ok with a list of messages or an error');
  },
};
