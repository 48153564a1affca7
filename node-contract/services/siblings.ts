/**
 * Keys that keep concurrent writes as siblings, as in Dynamo and Riak. A read returns the siblings with a context, and
 * a write that includes that context replaces them.
 */
import type { Body, Json } from '../message.ts';
import type { Outcome, RequestBody, Service, ServiceOp } from '../service.ts';
import { acknowledgement, failure } from './errors.ts';

/** The result of a read. The context identifies the values to the nodes and is opaque to clients. */
export type Siblings = { readonly values: readonly Json[]; readonly context: Json };

/** A write, with the values that the client last read and their context, if it has read any. */
export type SiblingWrite = { readonly value: Json; readonly seen: readonly Json[]; readonly context?: Json };

function request({ f, key, value }: ServiceOp, msgId: number): RequestBody {
  const body = { type: f, key, msg_id: msgId };
  if (f === 'read') return body;
  if (f !== 'write') throw new RangeError(`the siblings service supports read and write, not ${f}`);
  const { value: written, context } = value as SiblingWrite;
  return Object.assign(body, context === undefined ? { value: written } : { value: written, context });
}

function outcome(op: ServiceOp, reply: Body): Outcome {
  if (op.f !== 'read') return acknowledgement(op, reply, 'write_ok');
  const { values, context } = reply as Partial<Siblings> & Body;
  if (reply.type === 'read_ok' && Array.isArray(values) && context !== undefined) {
    return { type: 'ok', value: { values, context } };
  }
  return failure(op, reply, true, 'read_ok with a list of values and a context, or an error');
}

export const siblings: Service = {
  name: 'siblings',
  summary: 'Keys that keep concurrent writes as siblings. A write replaces only the values that its client has read.',
  rpcs: [
    {
      request: '{"type": "read", "key": k}',
      reply: '{"type": "read_ok", "values": [v], "context": c}',
      summary: 'Returns all values that no write has replaced.',
    },
    {
      request: '{"type": "write", "key": k, "value": v, "context": c}',
      reply: '{"type": "write_ok"}',
      summary: 'Replaces the values that were read with this context. Without a context, it replaces nothing.',
    },
  ],
  isRead: (f) => f === 'read',
  request,
  outcome,
};
