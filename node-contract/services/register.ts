/**
 * Keyed registers, as in Maelstrom's lin-kv.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/workloads.md#workload-lin-kv
 */
import { type Body, errorCodes, type Json } from '../message.ts';
import type { Outcome, RequestBody, Service, ServiceOp } from '../service.ts';
import { acknowledgement, errorCode, failure } from './errors.ts';

function request(op: ServiceOp, msgId: number): RequestBody {
  const { key } = op;
  switch (op.f) {
    case 'read':
      return { type: 'read', key, msg_id: msgId };
    case 'write':
      return { type: 'write', key, value: op.value, msg_id: msgId };
    case 'cas': {
      const [from, to] = op.value as readonly [Json, Json];
      return { type: 'cas', key, from, to, msg_id: msgId };
    }
    default:
      throw new RangeError(`the register service supports read, write, and cas, not ${op.f}`);
  }
}

function outcome(op: ServiceOp, reply: Body): Outcome {
  if (op.f === 'read') return readOutcome(op, reply);
  return acknowledgement(op, reply, `${op.f}_ok`);
}

function readOutcome(op: ServiceOp, reply: Body): Outcome {
  const { value } = reply as { readonly value?: Json };
  if (reply.type === 'read_ok' && value !== undefined) return { type: 'ok', value };
  if (errorCode(reply) === errorCodes.keyDoesNotExist.code) {
    // This error is a successful read of a key that was never written.
    return { type: 'ok', value: null };
  }
  return failure(op, reply, true, 'read_ok with a value or an error');
}

export const register: Service = {
  name: 'register',
  summary: 'A register per key, with read, write, and compare-and-set. Maelstrom calls it lin-kv.',
  rpcs: [
    {
      request: '{"type": "read", "key": k}',
      reply: '{"type": "read_ok", "value": v}',
      summary: 'Returns the value of a key. Error 20 means that it was never written, and counts as reading null.',
    },
    {
      request: '{"type": "write", "key": k, "value": v}',
      reply: '{"type": "write_ok"}',
      summary: 'Sets a key to a value.',
    },
    {
      request: '{"type": "cas", "key": k, "from": v1, "to": v2}',
      reply: '{"type": "cas_ok"}',
      summary:
        'Changes a key from one value to another. Returns error 20 if it was never written, or 22 if it has a different value.',
    },
  ],
  isRead: (f) => f === 'read',
  request,
  outcome,
};
