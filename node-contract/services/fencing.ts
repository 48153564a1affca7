/**
 * Locks that expire when their holder goes silent, with two resources to guard. One checks sequencers (fencing tokens).
 * The other checks nothing and relies on the holder's lease.
 */
import { isInteger } from '../exact-json.ts';
import type { Json } from '../message.ts';
import type { Service, ServiceOp } from '../service.ts';
import { acknowledgement, failure } from './errors.ts';

interface LockClaim {
  readonly client?: Json;
  readonly sequencer?: Json;
}

const claimOf = ({ value }: ServiceOp): LockClaim => value as LockClaim;

export const fencing: Service = {
  name: 'fencing',
  summary: 'A leased lock per key, with a resource that checks sequencers (fencing tokens).',
  rpcs: [
    {
      request: '{"type": "acquire", "key": k, "client": c}',
      reply: '{"type": "acquire_ok", "sequencer": n}',
      summary:
        'Grants a lock that is free or already held by this client, with a sequencer greater than all earlier ones. Returns error 22 if another client holds it.',
    },
    {
      request: '{"type": "store", "key": k, "sequencer": n}',
      reply: '{"type": "store_ok", "version": v, "replaced": m}',
      summary:
        "Writes to the lock's resource. Returns the number v of this write and the sequencer m of the previous one, or null for the first. Returns error 22 if the resource has seen a later sequencer.",
    },
    {
      request: '{"type": "use", "key": k, "sequencer": n}',
      reply: '{"type": "use_ok"}',
      summary:
        'Confirms that the client holds the lock with a valid lease, so that it may use a resource without fencing. Returns error 22 if it does not hold the lock.',
    },
    {
      request: '{"type": "release", "key": k, "sequencer": n}',
      reply: '{"type": "release_ok"}',
      summary: 'Releases a lock. Returns error 22 if it is not held with that sequencer.',
    },
  ],
  isRead: (f) => f === 'use',
  request(op, msgId) {
    const { f } = op;
    const { key } = op;
    if (f === 'acquire') return { type: f, key, client: claimOf(op).client ?? null, msg_id: msgId };
    if (f === 'store' || f === 'use' || f === 'release')
      return { type: f, key, sequencer: claimOf(op).sequencer ?? null, msg_id: msgId };
    throw new RangeError(`the fencing service supports acquire, store, use, and release, not ${f}`);
  },
  outcome(op, reply) {
    const { client = null, sequencer = null } = claimOf(op);
    const answer = reply as { readonly sequencer?: Json; readonly version?: Json; readonly replaced?: Json };
    if (op.f === 'acquire') {
      if (reply.type === 'acquire_ok' && isInteger(answer.sequencer)) {
        return { type: 'ok', value: { client, sequencer: answer.sequencer } };
      }
      return failure(op, reply, false, 'acquire_ok with a sequencer, a whole number, or an error');
    }
    if (op.f === 'store') {
      const { version, replaced } = answer;
      if (reply.type === 'store_ok' && isInteger(version) && (replaced === null || isInteger(replaced))) {
        return { type: 'ok', value: { client, sequencer, version, replaced } };
      }
      return failure(op, reply, false, 'store_ok with a version and the sequencer that was replaced, or an error');
    }
    return acknowledgement(op, reply, `${op.f}_ok`, op.f === 'use');
  },
};
