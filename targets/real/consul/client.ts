/** Consul clients. Each client uses the agent on its own node. */

import type { ClientSetting, SystemClient } from '../../../harness/systems/server-definition.ts';
import type { Json } from '../../../node-contract/message.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { preconditionFailed } from '../ops.ts';
import { Agent, contentOf, type Entry, Refusal } from './agent.ts';

/** The context in which an op executes. */
export interface OpContext {
  readonly agent: Agent;
  readonly options: ClientSetting['options'];
  /** Aborted when the harness stops waiting for the op. */
  readonly signal: AbortSignal;
}

type ExecuteOp = (op: ServiceOp, context: OpContext) => Promise<Outcome>;

export const clientFactory =
  (perform: ExecuteOp) =>
  ({ endpoint, options }: ClientSetting): SystemClient => {
    const agent = new Agent(endpoint);
    return {
      async invoke(op, signal) {
        try {
          return await perform(op, { agent, options, signal });
        } catch (error) {
          if (error instanceof Refusal && error.isDefinite) return { type: 'fail', error: error.message };
          throw error;
        }
      },
      close: () => agent.close(),
    };
  };

export const pathOf = (...segments: readonly unknown[]): string =>
  `kv/${segments.map((word) => encodeURIComponent(JSON.stringify(word ?? null))).join('/')}`;

/** Returns the query parameter for the consistency mode of reads. */
const modeOf = ({ options: { reads = 'consistent' } }: OpContext): string => (reads === 'default' ? '' : reads);

export const openRegister = clientFactory(async ({ f, key, value }, context) => {
  const { agent, signal } = context;
  const path = pathOf('register', key);
  if (f === 'read') {
    const [entry] = (await agent.get<readonly Entry[]>(`${path}?${modeOf(context)}`, signal)) ?? [];
    return { type: 'ok', value: entry === undefined ? null : contentOf(entry) };
  }
  if (f === 'write') {
    await agent.put(path, value, signal);
    return { type: 'ok' };
  }
  const [from, to] = value as readonly [Json, Json];
  const [entry] = (await agent.get<readonly Entry[]>(`${path}?consistent`, signal)) ?? [];
  if (entry === undefined || JSON.stringify(contentOf(entry)) !== JSON.stringify(from)) return preconditionFailed;
  const isDone = await agent.put<boolean>(`${path}?cas=${entry.ModifyIndex}`, to, signal);
  return isDone ? { type: 'ok' } : { type: 'fail', error: 'the key was modified concurrently' };
});

/** Opens a set client, which stores one key per element. */
export const openSet = clientFactory(async ({ f, key, value }, context) => {
  const { agent, signal } = context;
  if (f === 'read') {
    const entries = await agent.get<readonly Entry[]>(`${pathOf('set', key)}/?recurse&${modeOf(context)}`, signal);
    return { type: 'ok', value: (entries ?? []).map(contentOf) };
  }
  await agent.put(pathOf('set', key, value), value, signal);
  return { type: 'ok' };
});
