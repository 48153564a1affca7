/**
 * Sentinel-aware Redis clients, following Redis's guidelines. A client asks each Sentinel in turn for the master,
 * verifies its role, and uses it until it returns an error or the connection closes.
 */

import type { ClientSetting, SystemClient } from '../../../harness/systems/server-definition.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { failed, ownNodeFirst, reconnectingClient, tryEach } from '../connections.ts';
import { isReadOnly } from '../ops.ts';
import { connect, type Redis, runCommand } from './connection.ts';

export const redisPort = 6379;
export const sentinelPort = 26379;
/** The name under which the Sentinels monitor the master and its replicas. */
export const groupName = 'main';

/** With `sentinels=apart`, a node runs either Redis or Sentinel. Otherwise it has no role and runs both. */
interface InRole {
  readonly role?: string;
}
export const hasRedis = ({ role }: InRole): boolean => role !== 'sentinel';
export const hasSentinel = ({ role }: InRole): boolean => role !== 'redis';

/** Errors that Redis returns before it executes a command. */
const definiteErrors = /^(READONLY|LOADING|MASTERDOWN|NOREPLICAS|MISCONF|OOM|NOAUTH|EXECABORT)\b/;

/** Returns the master's address on the nodes' network. Rejects if no Sentinel knows it. */
const masterOf = (setting: ClientSetting): Promise<string> =>
  tryEach(ownNodeFirst(setting).filter(hasSentinel), 'no Sentinel knows the master', async ({ node }) => {
    const sentinel = setting.reach(`${node}:${sentinelPort}`);
    return (
      await runCommand<readonly string[] | null>(sentinel, 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', groupName)
    )?.join(':');
  });

async function connectMaster(setting: ClientSetting): Promise<Redis> {
  const address = await masterOf(setting);
  const redis = await connect(setting.reach(address));
  const [role] = (await redis.call('ROLE').catch(() => [])) as readonly unknown[];
  if (role === 'master') return redis;
  redis.disconnect();
  throw new Error(`${address} is not the master yet`);
}

/** The time limit for replicas to acknowledge a write. */
const waitMs = 1000;

/**
 * Waits for replicas to acknowledge a write. The master has already applied it, so any failure is indeterminate.
 *
 * @see https://redis.io/docs/latest/commands/WAIT/
 */
async function replicated(redis: Redis, required: number): Promise<Outcome> {
  try {
    const replicas = await redis.wait(required, waitMs);
    return replicas >= required
      ? { type: 'ok' }
      : { type: 'info', error: `${replicas} of ${required} replicas acknowledged the write` };
  } catch (error) {
    return { type: 'info', error: (error as Error).message };
  }
}

type ExecuteOp = (redis: Redis, op: ServiceOp) => Promise<Outcome>;

export const clientFactory =
  (perform: ExecuteOp) =>
  (setting: ClientSetting): SystemClient => {
    const replicas = Number(setting.options.wait ?? 0);
    const connector = {
      open: () => connectMaster(setting),
      isOpen: (redis: Redis) => redis.status === 'ready',
      close: (redis: Redis) => redis.disconnect(),
    };
    return reconnectingClient(connector, async (op, redis, disconnect) => {
      try {
        const outcome = await perform(redis, op);
        const hasWritten = outcome.type === 'ok' && !isReadOnly(op);
        return hasWritten && replicas > 0 ? { ...outcome, ...(await replicated(redis, replicas)) } : outcome;
      } catch (error) {
        disconnect();
        if (definiteErrors.test((error as Error).message)) return failed(error);
        throw error;
      }
    });
  };
