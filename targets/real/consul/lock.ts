/**
 * Locks based on Consul's sessions. A client creates a session and acquires a key with it. The fencing token is the
 * number of times that the key has been acquired.
 *
 * A session lasts until it is destroyed. With `NodeChecks=serfHealth`, Consul's default, it also ends when its node is
 * declared dead. Each session is named after its client and lock, so that a release on behalf of that client can find
 * it. Consul rejects an acquisition that arrives after its session was destroyed.
 *
 * @see https://developer.hashicorp.com/consul/docs/automate/session
 */

import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { lockClientOf, preconditionFailed } from '../ops.ts';
import type { Entry } from './agent.ts';
import { clientFactory, type OpContext, pathOf } from './client.ts';

interface Session {
  readonly ID: string;
  readonly Name: string;
}

const nameOf = (op: ServiceOp): string => JSON.stringify([op.key ?? null, lockClientOf(op)]);

async function entryOf({ key }: ServiceOp, { agent, signal }: OpContext): Promise<Entry | undefined> {
  return (await agent.get<readonly Entry[]>(`${pathOf('lock', key)}?consistent`, signal))?.[0];
}

const destroy = ({ ID }: Session, { agent, signal }: OpContext): Promise<unknown> =>
  agent.put(`session/destroy/${ID}`, undefined, signal);

async function acquire(op: ServiceOp, context: OpContext): Promise<Outcome> {
  const { agent, options, signal } = context;
  const NodeChecks = options.NodeChecks === 'serfHealth' ? ['serfHealth'] : [];
  // No lock delay, so that a released lock can be acquired immediately.
  const request = { Name: nameOf(op), LockDelay: '0s', NodeChecks };
  const session = await agent.put<Session>('session/create', request, signal);
  const isAcquired = await agent.put<boolean>(
    `${pathOf('lock', op.key)}?acquire=${session.ID}`,
    lockClientOf(op),
    signal,
  );
  if (!isAcquired) {
    // Failure is harmless, because the session holds nothing.
    await destroy(session, context).catch(() => {});
    return preconditionFailed;
  }
  // The lock was acquired, so a failure to read the token must not turn the op into a `fail`.
  const entry = await entryOf(op, context).catch(() => undefined);
  if (entry?.Session !== session.ID) return { type: 'info', error: 'the lock was acquired, but its token is unknown' };
  return { type: 'ok', value: { client: lockClientOf(op), token: entry.LockIndex } };
}

async function release(op: ServiceOp, context: OpContext): Promise<Outcome> {
  const sessions = (await context.agent.get<readonly Session[]>('session/list?consistent', context.signal)) ?? [];
  const holder = (await entryOf(op, context))?.Session;
  const clientSessions = sessions.filter(({ Name }) => Name === nameOf(op));
  // Destroy pending sessions first, so that none of them acquires the lock once it is free.
  for (const session of clientSessions.filter(({ ID }) => ID !== holder)) await destroy(session, context);
  const held = clientSessions.find(({ ID }) => ID === holder);
  if (held === undefined) return preconditionFailed;
  await destroy(held, context);
  return { type: 'ok' };
}

export const openLock = clientFactory((op, context) => (op.f === 'acquire' ? acquire : release)(op, context));
