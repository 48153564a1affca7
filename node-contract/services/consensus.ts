/**
 * Single-decree consensus for each key. A client that proposes a value learns the decided one, which may be another
 * client's. A client can also learn the decision without proposing.
 */
import type { Body, Json } from '../message.ts';
import type { Service } from '../service.ts';
import { failure } from './errors.ts';

interface ProposeBody extends Body {
  readonly type: 'propose';
  readonly key: Json;
  readonly value: Json;
}

interface LearnBody extends Body {
  readonly type: 'learn';
  readonly key: Json;
}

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
    const key = op.key as Json;
    if (op.f === 'learn') {
      const body: LearnBody = { type: 'learn', key, msg_id: msgId };
      return body;
    }
    if (op.f !== 'propose') throw new RangeError(`the consensus service supports propose and learn, not ${op.f}`);
    const body: ProposeBody = { type: 'propose', key, value: op.value as Json, msg_id: msgId };
    return body;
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
