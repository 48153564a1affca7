/**
 * Single-decree consensus for each key. A client that proposes a value learns the decided one, which may be another
 * client's. A client can also learn the decision without proposing.
 */
import type { Json } from '../message.ts';
import type { Service } from '../service.ts';
import { failure } from './errors.ts';

export const consensus: Service = {
  name: 'consensus',
  summary: 'One permanent decision per key, chosen from the proposed values.',
  rpcs: [
    {
      request: '{"type": "propose", "key": k, "value": v}',
      reply: '{"type": "propose_ok", "value": w}',
      summary:
        'Proposes a non-null value and returns the decided one, which may come from another proposal. A definite error means that this value will never be decided.',
    },
    {
      request: '{"type": "learn", "key": k}',
      reply: '{"type": "learn_ok", "value": w}',
      summary: 'Returns the decided value, or null if none was decided when the request was sent.',
    },
  ],
  isRead: (f) => f === 'learn',
  request(op, msgId) {
    const { key } = op;
    if (op.f === 'learn') return { type: 'learn', key, msg_id: msgId };
    if (op.f !== 'propose') throw new RangeError(`the consensus service supports propose and learn, not ${op.f}`);
    return { type: 'propose', key, value: op.value, msg_id: msgId };
  },
  outcome(op, reply) {
    const { value } = reply as { readonly value?: Json };
    if (op.f === 'propose') {
      if (reply.type === 'propose_ok' && value !== undefined && value !== null) {
        return { type: 'ok', value: { proposed: op.value, decided: value } };
      }
      return failure(op, reply, false, 'propose_ok with a value or an error');
    }
    if (reply.type === 'learn_ok' && value !== undefined) return { type: 'ok', value };
    return failure(op, reply, true, 'learn_ok with a value or null, or an error');
  },
};
