/** Append-only files of records. */
import type { Json } from '../message.ts';
import type { Service } from '../service.ts';
import { acknowledgement, failure } from './errors.ts';
import { onKey } from './keyed.ts';

export const file: Service = {
  name: 'file',
  summary: 'Append-only files of records, which are read from the beginning.',
  rpcs: [
    {
      request: '{"type": "append", "key": k, "value": v}',
      reply: '{"type": "append_ok"}',
      summary: 'Appends a record, creating the file if necessary.',
    },
    {
      request: '{"type": "read", "key": k}',
      reply: '{"type": "read_ok", "values": [v]}',
      summary: 'Returns the records of a file in order, or an empty list if the file does not exist.',
    },
  ],
  isRead: (f) => f === 'read',
  request(op, msgId) {
    if (op.f === 'read') return onKey(op, { type: 'read', msg_id: msgId });
    if (op.f !== 'append') throw new RangeError(`the file service supports append and read, not ${op.f}`);
    return onKey(op, { type: 'append', value: op.value, msg_id: msgId });
  },
  outcome(op, reply) {
    if (op.f !== 'read') return acknowledgement(op, reply, 'append_ok');
    const { values } = reply as { readonly values?: Json };
    if (reply.type === 'read_ok' && Array.isArray(values)) return { type: 'ok', value: values };
    return failure(op, reply, true, 'read_ok with a list of records or an error');
  },
};
