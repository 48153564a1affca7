/**
 * A key-value store with revisions and watches, as in etcd. Each write that changes something gets a higher revision. A
 * client keeps its watches open between ops and buffers their responses until it is polled, so that a watch can outlast
 * a fault.
 */
import type { Body, Json } from '../message.ts';
import type { Outcome, Service, ServiceOp } from '../service.ts';
import { failure } from './errors.ts';

/** A put, or a delete if the value is null. */
export type Change = readonly [key: number, value: number | null];

/** The argument of `change`. The result adds `revision`, and omits the deletes of keys that did not exist. */
export type ChangeRequest = { readonly changes: readonly Change[] };

/** The argument of `watch`. The result adds `revision`, the node's revision when it created the watch. */
export type WatchRequest = {
  /** The client's name for the watch. An earlier watch with this name is closed. */
  readonly id: number;
  /** Null to watch all keys. */
  readonly key: number | null;
  /** The first revision to deliver. Null to start now: no later than just after the revision in the result. */
  readonly from: number | null;
};

/** The argument of `poll`. With `until`, the client waits for an event of that revision or a later one. */
export type PollRequest = { readonly id: number; readonly until?: number };

export type WatchResponse =
  | { readonly events: readonly (readonly [revision: number, ...Change])[] }
  /** All events up to this revision have been delivered. */
  | { readonly progress: number }
  /** The watch was cancelled, because the revisions before this one have been discarded. */
  | { readonly compacted: number };

/** The result of `poll`: the responses since the previous poll, and whether the stream has ended. */
export type Polled = { readonly id: number; readonly responses: readonly WatchResponse[]; readonly closed?: true };

type Fields = Readonly<Record<string, Json>>;

/** Whether the fields are the result of this kind of op. */
export function isWatchResult(f: string, { revision, changes, responses }: Readonly<Record<string, unknown>>): boolean {
  if (f === 'poll') return Array.isArray(responses);
  return Number.isInteger(revision) && (f !== 'change' || Array.isArray(changes));
}

const isRead = (f: string): boolean => f !== 'change';

function outcome(op: ServiceOp, reply: Body): Outcome {
  const { type, msg_id: _, in_reply_to: __, ...fields } = reply as Body & Fields;
  if (type === `${op.f}_ok` && isWatchResult(op.f, fields))
    return { type: 'ok', value: { ...(op.value as Fields), ...fields } };
  return failure(op, reply, isRead(op.f), `${op.f}_ok with its result, or an error`);
}

export const watch: Service = {
  name: 'watch',
  summary: 'A key-value store whose changes have revisions, and watches that stream those changes.',
  rpcs: [
    {
      request: '{"type": "change", "changes": [[k, v], [k, null]]}',
      reply: '{"type": "change_ok", "revision": r, "changes": [[k, v]]}',
      summary: 'Puts and deletes keys at one new revision. The reply omits the deletes of keys that did not exist.',
    },
    {
      request: '{"type": "watch", "id": i, "key": k, "from": r}',
      reply: '{"type": "watch_ok", "revision": r}',
      summary: "Opens or replaces the client's watch i. A null key means all keys, and a null from means now.",
    },
    {
      request: '{"type": "poll", "id": i, "until": r}',
      reply:
        '{"type": "poll_ok", "responses": [{"events": [[r, k, v]]}, {"progress": r}, {"compacted": r}], "closed": true}',
      summary:
        'Returns the responses since the last poll. With until, it first waits for that revision or for the end of the watch.',
    },
  ],
  isRead,
  request({ f, value }, msgId) {
    if (!['change', 'watch', 'poll'].includes(f))
      throw new RangeError(`the watch service supports change, watch, and poll, not ${f}`);
    return { ...(value as Fields), type: f, msg_id: msgId };
  },
  outcome,
};
