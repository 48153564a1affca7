/**
 * Messages that ftest understands but Maelstrom's schemas reject. They cause a warning, not a verdict.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/workloads.md
 */
import { isInteger } from '../../node-contract/exact-json.ts';
import type { Body, Message } from '../../node-contract/message.ts';

type Replies = Readonly<Record<string, readonly string[]>>;

/** The fields of each reply other than `type`, `msg_id`, and `in_reply_to`, by workload and reply type. */
const replyFields = new Map<string, Replies>([
  ['echo', { echo_ok: ['echo'] }],
  ['unique-ids', { generate_ok: ['id'] }],
  ['broadcast', { topology_ok: [], broadcast_ok: [], read_ok: ['messages'] }],
  ['g-set', { add_ok: [], read_ok: ['value'] }],
  ['g-counter', { add_ok: [], read_ok: ['value'] }],
  ['pn-counter', { add_ok: [], read_ok: ['value'] }],
  ['lin-kv', { read_ok: ['value'], write_ok: [], cas_ok: [] }],
  ['txn-list-append', { txn_ok: ['txn'] }],
  ['txn-rw-register', { txn_ok: ['txn'] }],
  ['kafka', { send_ok: ['offset'], poll_ok: ['msgs'], commit_offsets_ok: [], list_committed_offsets_ok: ['offsets'] }],
]);

/** Describes a client reply that Maelstrom would reject, as in `broadcast_ok with the extra field "message"`. */
export function replySchemaError(workload: string, body: Body): string | undefined {
  const replies = replyFields.get(workload) ?? {};
  if (!Object.hasOwn(replies, body.type)) return undefined;
  const fields = replies[body.type]!;
  const extra = extraFields(body, ['type', 'msg_id', 'in_reply_to', ...fields]);
  if (extra !== undefined) return `${body.type} with ${extra}`;
  if (body.msg_id !== undefined && !isInteger(body.msg_id)) return `${body.type} with a msg_id that is not an integer`;
  // Maelstrom's schemas accept null for a list, but not for a map or an offset.
  const { msgs, offsets = {} } = body as { readonly msgs?: unknown; readonly offsets?: object | null };
  const hasNull = msgs === null || offsets === null || Object.values(offsets).includes(null);
  return hasNull ? `${body.type} with null in "${fields[0]}"` : undefined;
}

/** Like `replySchemaError`, for the envelope of any message. */
export function envelopeSchemaError(message: Message): string | undefined {
  const extra = extraFields(message, ['id', 'src', 'dest', 'body']);
  if (extra !== undefined) return `a message with ${extra} outside its body`;
  return 'id' in message && !isInteger(message.id) ? 'a message with an "id" that is not an integer' : undefined;
}

/** The maximum number of fields to name in one warning. */
const listedFieldsMax = 5;

function extraFields(object: object, allowed: readonly string[]): string | undefined {
  const extra = Object.keys(object).filter((name) => !allowed.includes(name));
  if (extra.length === 0) return undefined;
  const names = extra.slice(0, listedFieldsMax).map((name) => JSON.stringify(name.slice(0, 40)));
  return `the extra ${extra.length === 1 ? 'field' : 'fields'} ${names.join(', ')}`;
}
