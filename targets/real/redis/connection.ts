/**
 * A connection to one Redis or Sentinel, by ioredis with none of its own retries: it would send an op again, and one write
 * could take place twice.
 */

import type { Redis } from 'ioredis';
import { optionalPackage } from '../../../harness/systems/peer-packages.ts';
import type { Reachable } from '../../../harness/systems/reach.ts';
import { secureOptions } from '../../../harness/systems/secure-context.ts';

export type { Redis };

const connectTimeoutMs = 1000;

/** Rejects where nobody answers: nothing has been sent then. */
export async function connect({ host, port, tls }: Reachable): Promise<Redis> {
  const { Redis: Connection } = await optionalPackage('ioredis', 'the clients of redis', () => import('ioredis'));
  const redis = new Connection({
    host,
    port,
    ...(tls && { tls: secureOptions(tls) }),
    lazyConnect: true,
    connectTimeout: connectTimeoutMs,
    enableOfflineQueue: false,
    enableReadyCheck: false,
    autoResendUnfulfilledCommands: false,
    maxRetriesPerRequest: 0,
    retryStrategy: () => null,
    reconnectOnError: null,
  });
  // Whoever waits for an answer hears of it.
  redis.on('error', () => {});
  try {
    await redis.connect();
    return redis;
  } catch (error) {
    redis.disconnect();
    throw error;
  }
}

/** Asks once, by a connection of its own. */
export async function ask<Answer>(place: Reachable, command: string, ...words: readonly string[]): Promise<Answer> {
  const redis = await connect(place);
  try {
    return (await redis.call(command, ...words)) as Answer;
  } finally {
    redis.disconnect();
  }
}
