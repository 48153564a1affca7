/**
 * Rows that are inserted by transactions which first read the table. An insert either requires that its key has no row,
 * or takes a number above all others. Rows can also be looked up by key in any order. This mirrors the SQL of Jepsen's
 * adya.clj and of its CockroachDB tests `monotonic` and `sequential`.
 */
import type { Body, Json } from '../message.ts';
import type { Outcome, RequestBody, Service, ServiceOp } from '../service.ts';
import { acknowledgement, failure } from './errors.ts';

/** The two tables that `insert` chooses between. */
export const rowTables = ['a', 'b'] as const;

/** `[key, rows]`, with the rows to look up or the rows that were found. */
type FindValue = readonly [key: Json, rows: readonly Json[]];

/** `[key, [a, b]]`, with the new row's id in the position of its table and null in the other. */
type InsertValue = readonly [key: Json, ids: readonly [Json, Json]];

function insertBody({ value }: ServiceOp, msgId: number): RequestBody {
  const [key, ids] = value as InsertValue;
  const table = ids[0] === null ? 1 : 0;
  return { type: 'insert', key, table: rowTables[table], id: ids[table], msg_id: msgId };
}

export const rows: Service = {
  name: 'rows',
  summary: 'Table rows, inserted by transactions that read before they write.',
  rpcs: [
    {
      request: '{"type": "insert", "key": k, "table": "a", "id": n}',
      reply: '{"type": "insert_ok"}',
      summary: 'Inserts a row for the key into table a or b. Returns error 21 if either table already has one.',
    },
    {
      request: '{"type": "add"}',
      reply: '{"type": "add_ok", "row": {"val": n, "sts": t}}',
      summary:
        "Inserts a row into a third table, with the highest number so far plus one and the transaction's timestamp.",
    },
    {
      request: '{"type": "read"}',
      reply: '{"type": "read_ok", "value": [{"val": n, "sts": t}]}',
      summary: 'Returns all rows of the third table in timestamp order.',
    },
    {
      request: '{"type": "write", "key": k, "row": n}',
      reply: '{"type": "write_ok"}',
      summary: 'Inserts a row for the key into a fourth table.',
    },
    {
      request: '{"type": "find", "key": k, "rows": [n, m]}',
      reply: '{"type": "find_ok", "rows": [n, null]}',
      summary:
        'Looks up rows of the key in the fourth table, and returns null for each missing one. The corresponding op is read.',
    },
  ],
  isRead: (f) => f === 'read',
  request(op, msgId) {
    switch (op.f) {
      case 'insert':
        return insertBody(op, msgId);
      case 'write': {
        const [key, row] = op.value as readonly [Json, Json];
        return { type: 'write', key, row, msg_id: msgId };
      }
      case 'add':
        return { type: 'add', msg_id: msgId };
      case 'read':
        return op.value === null ? { type: 'read', msg_id: msgId } : findBody(op.value as FindValue, msgId);
      default:
        throw new RangeError(`the rows service supports insert, add, write, and read, not ${op.f}`);
    }
  },
  outcome(op, reply) {
    if (op.f === 'add') return addOutcome(op, reply);
    if (op.f === 'read') return op.value === null ? readOutcome(op, reply) : findOutcome(op, reply);
    return acknowledgement(op, reply, `${op.f}_ok`);
  },
};

const findBody = ([key, rows]: FindValue, msgId: number): RequestBody => ({ type: 'find', key, rows, msg_id: msgId });

function findOutcome(op: ServiceOp, reply: Body): Outcome {
  const [key, requestedRows] = op.value as FindValue;
  const { rows } = reply as { readonly rows?: Json };
  if (reply.type === 'find_ok' && Array.isArray(rows) && rows.length === requestedRows.length) {
    return { type: 'ok', value: [key, rows] };
  }
  return failure(op, reply, true, 'find_ok with as many rows as were asked for, or an error');
}

function addOutcome(op: ServiceOp, reply: Body): Outcome {
  const { row } = reply as { readonly row?: Json };
  if (reply.type === 'add_ok' && typeof row === 'object' && row !== null) return { type: 'ok', value: row };
  return failure(op, reply, false, 'add_ok with a row or an error');
}

function readOutcome(op: ServiceOp, reply: Body): Outcome {
  const { value } = reply as { readonly value?: Json };
  if (reply.type === 'read_ok' && Array.isArray(value)) return { type: 'ok', value };
  return failure(op, reply, true, 'read_ok with a list of rows or an error');
}
