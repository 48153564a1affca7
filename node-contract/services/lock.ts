/** Keyed locks. Each has at most one holder, and each new holder gets a greater fencing token. */
import { isInteger } from '../exact-json.ts';
import type { Json } from '../message.ts';
import type { Service, ServiceOp } from '../service.ts';
import { acknowledgement, failure } from './errors.ts';

const clientOf = ({ value }: ServiceOp): Json => (value as { readonly client: Json }).client;

export const lock: Service = {
  name: 'lock',
  summary: 'A lock per key, held by one client at a time, with fencing tokens.',
  rpcs: [
    {
      request: '{"type": "acquire", "key": k, "client": c}',
      reply: '{"type": "acquire_ok", "token": n}',
      summary:
        'Grants a free lock, with a token greater than all earlier ones. Returns error 22 if another client holds it, or 21 if this client does.',
    },
    {
      request: '{"type": "release", "key": k, "client": c}',
      reply: '{"type": "release_ok"}',
      summary: 'Releases a lock. Returns error 22 if the client does not hold it.',
    },
  ],
  isRead: () => false,
  request(op, msgId) {
    const { f, key } = op;
    if (f !== 'acquire' && f !== 'release') {
      throw new RangeError(`the lock service supports acquire and release, not ${f}`);
    }
    return { type: f, key, client: clientOf(op), msg_id: msgId };
  },
  outcome(op, reply) {
    if (op.f === 'release') return acknowledgement(op, reply, 'release_ok');
    const { token } = reply as { readonly token?: Json };
    if (reply.type === 'acquire_ok' && isInteger(token)) return { type: 'ok', value: { client: clientOf(op), token } };
    return failure(op, reply, false, 'acquire_ok with a token, a whole number, or an error');
  },
};
