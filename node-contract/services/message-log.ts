/**
 * Append-only message logs that clients send to and poll by offset, as in Maelstrom's kafka workload.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/workloads.md#workload-kafka
 */
import { isInteger } from '../exact-json.ts';
import type { Body, Json } from '../message.ts';
import type { Outcome, Service, ServiceOp } from '../service.ts';
import { acknowledgement, failure } from './errors.ts';

type SendValue = readonly [readonly ['send', string, Json]];
type PollValue = readonly [readonly ['poll', null, Readonly<Record<string, number>>]];

export const log: Service = {
  name: 'log',
  summary: 'An append-only log per key, polled by offset. Maelstrom calls it kafka.',
  rpcs: [
    {
      request: '{"type": "send", "key": k, "msg": v}',
      reply: '{"type": "send_ok", "offset": n}',
      summary: 'Appends a message to a log and returns its offset. Keys are strings.',
    },
    {
      request: '{"type": "poll", "offsets": {k: n}}',
      reply: '{"type": "poll_ok", "msgs": {k: [[n, v]]}}',
      summary:
        'Returns some messages of each log in order, starting at the given offset. Logs without such messages are omitted. The op assign changes only client state and is sent as an empty poll.',
    },
    {
      request: '{"type": "commit_offsets", "offsets": {k: n}}',
      reply: '{"type": "commit_offsets_ok"}',
      summary: 'Records that a consumer has processed each log up to an offset. It is sent only to Maelstrom programs.',
    },
    {
      request: '{"type": "list_committed_offsets", "keys": [k]}',
      reply: '{"type": "list_committed_offsets_ok", "offsets": {k: n}}',
      summary: 'Returns the committed offset of each log that has one. It is sent only to Maelstrom programs.',
    },
  ],
  isRead: (f) => f !== 'send' && f !== 'commit',
  request(op, msgId) {
    if (op.f === 'send') {
      const [[, key, msg]] = op.value as SendValue;
      return { type: 'send', key, msg, msg_id: msgId };
    }
    if (op.f === 'assign') return { type: 'poll', offsets: {}, msg_id: msgId };
    if (op.f === 'commit') return { type: 'commit_offsets', offsets: op.value, msg_id: msgId };
    if (op.f === 'committed') return { type: 'list_committed_offsets', keys: op.value, msg_id: msgId };
    if (op.f !== 'poll') {
      throw new RangeError(`the log service supports send, poll, assign, commit, and committed, not ${op.f}`);
    }
    const [[, , offsets]] = op.value as PollValue;
    return { type: 'poll', offsets, msg_id: msgId };
  },
  outcome(op, reply) {
    if (op.f === 'send') return sendOutcome(op, reply);
    if (op.f === 'commit') return acknowledgement(op, reply, 'commit_offsets_ok');
    return op.f === 'committed' ? committedOutcome(op, reply) : pollOutcome(op, reply);
  },
};

function sendOutcome(op: ServiceOp, reply: Body): Outcome {
  const { offset } = reply as { readonly offset?: Json };
  if (reply.type === 'send_ok' && isInteger(offset)) {
    const [[, key, msg]] = op.value as SendValue;
    return { type: 'ok', value: [['send', key, [offset, msg]]] };
  }
  return failure(op, reply, false, 'send_ok with an offset or an error');
}

function pollOutcome(op: ServiceOp, reply: Body): Outcome {
  const msgs = mapOf((reply as { readonly msgs?: Json }).msgs);
  if (reply.type === 'poll_ok' && msgs !== undefined && Object.values(msgs).every(arePairs)) {
    return { type: 'ok', value: op.f === 'assign' ? op.value : [['poll', msgs]] };
  }
  return failure(op, reply, true, 'poll_ok with pairs of offset and message by key, or an error');
}

function committedOutcome(op: ServiceOp, reply: Body): Outcome {
  const offsets = mapOf((reply as { readonly offsets?: Json }).offsets);
  if (reply.type === 'list_committed_offsets_ok' && offsets !== undefined && Object.values(offsets).every(isInteger)) {
    return { type: 'ok', value: offsets };
  }
  return failure(op, reply, true, 'list_committed_offsets_ok with an offset by key, or an error');
}

/**
 * Returns a map without its null entries, or undefined if the value is not a map. Go writes null for an empty list or
 * map.
 */
function mapOf(value: Json | undefined): object | undefined {
  if (value === null) return {};
  if (typeof value !== 'object') return undefined;
  const entries = Object.entries(value);
  return entries.some(([, item]) => item === null)
    ? Object.fromEntries(entries.filter(([, item]) => item !== null))
    : value;
}

const arePairs = (messages: unknown): boolean =>
  Array.isArray(messages) && messages.every((pair) => Array.isArray(pair) && pair.length === 2 && isInteger(pair[0]));
