/**
 * Locks built without etcd's lock service. A lock is a key that exists while the lock is held, attached to a one-hour
 * lease that outlasts any run. The fencing token is the key's creation revision.
 */

import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { asRead, clientFactory, type OpContext } from '../etcd/client.ts';
import { encode, type TxnAnswer } from '../etcd/gateway.ts';
import { lockClientOf, preconditionFailed } from '../ops.ts';

const ttlSeconds = 3600;

/** antietcd returns the revision as a number, whereas etcd returns a string. */
type Answer = TxnAnswer & { readonly header: { readonly revision: number } };

const keyOf = ({ key }: ServiceOp): string => encode(`lock/${JSON.stringify(key)}`);
const holderIn = (op: ServiceOp): string => JSON.stringify(lockClientOf(op));

async function acquire(op: ServiceOp, { gateway, signal }: OpContext): Promise<Outcome> {
  // A lease without a key has no effect, so a failure here is definite.
  const { ID: lease } = await asRead<{ readonly ID: string }>(gateway.call('lease/grant', { TTL: ttlSeconds }, signal));
  const key = keyOf(op);
  const argument = {
    compare: [{ key, target: 'CREATE', create_revision: 0 }],
    success: [{ request_put: { key, value: encode(holderIn(op)), lease } }],
  };
  const { succeeded = false, header } = (await gateway.call('kv/txn', argument, signal)) as Answer;
  return succeeded
    ? { type: 'ok', value: { client: JSON.parse(holderIn(op)), token: header.revision } }
    : preconditionFailed;
}

async function release(op: ServiceOp, { gateway, signal }: OpContext): Promise<Outcome> {
  const key = keyOf(op);
  const argument = {
    compare: [{ key, target: 'VALUE', value: holderIn(op) }],
    success: [{ request_delete_range: { key } }],
  };
  const { succeeded = false } = (await gateway.call('kv/txn', argument, signal)) as Answer;
  return succeeded ? { type: 'ok' } : preconditionFailed;
}

export const openLock = clientFactory((op, context) => (op.f === 'acquire' ? acquire : release)(op, context));
