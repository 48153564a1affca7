/**
 * Logs that a consumer group processes in transactions, as in Kafka. A transaction atomically marks the polled messages
 * as processed and publishes the sent ones. Other ops are the same as in `log`.
 */
import type { Body, Json } from '../message.ts';
import type { Service } from '../service.ts';
import { failure } from './errors.ts';
import { log } from './message-log.ts';

export interface ProcessOkBody extends Body {
  readonly type: 'process_ok';
  /** The `[offset, message]` pairs of each key. */
  readonly polled: Readonly<Record<string, readonly (readonly [number, Json])[]>>;
  /** The offsets of the sent messages, in order. */
  readonly offsets: readonly number[];
}

type Send = readonly ['send', string, Json];
type ProcessValue = readonly [readonly ['poll'], ...Send[]];

export const stream: Service = {
  name: 'stream',
  summary: 'Logs that a consumer group processes in transactions.',
  rpcs: [
    ...log.rpcs.slice(0, 2),
    {
      request: '{"type": "process", "sends": [[k, v]]}',
      reply: '{"type": "process_ok", "polled": {k: [[n, v]]}, "offsets": [n]}',
      summary:
        "Polls the group's next messages and sends the given ones in one transaction. Returns error 14 if it was aborted. The op subscribe changes only client state and is sent as an empty poll.",
    },
  ],
  isRead: (f) => f === 'subscribe' || (f !== 'txn' && log.isRead(f)),
  request(op, msgId) {
    if (op.f === 'subscribe') return log.request({ ...op, f: 'assign' }, msgId);
    if (op.f !== 'txn') return log.request(op, msgId);
    const [, ...sends] = op.value as ProcessValue;
    return { type: 'process', sends: sends.map(([, key, msg]) => [key, msg]), msg_id: msgId };
  },
  outcome(op, reply) {
    if (op.f === 'subscribe') return log.outcome({ ...op, f: 'assign' }, reply);
    if (op.f !== 'txn') return log.outcome(op, reply);
    const [, ...sends] = op.value as ProcessValue;
    const { polled, offsets } = reply as Partial<ProcessOkBody>;
    if (reply.type === 'process_ok' && typeof polled === 'object' && offsets?.length === sends.length) {
      const sent = sends.map(([f, key, msg], i) => [f, key, [offsets[i], msg]]);
      return { type: 'ok', value: [['poll', polled], ...sent] };
    }
    return failure(op, reply, false, 'process_ok with what was polled and the offsets of what was sent, or an error');
  },
};
