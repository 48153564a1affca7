/** Connects to the Redis or Valkey server that holds the queue. */

import type * as BullMQ from 'bullmq';
import type { Redis } from 'ioredis';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { importerOf, importPeer } from '../../harness/systems/peer-packages.ts';

export type Bull = typeof BullMQ;

/** The queue name that all coordinators and workers share. */
export const queueName = 'ftest';

const connectWithinMs = 5000;
const retryAfterMsMax = 5000;

export interface RedisConnection {
  readonly bull: Bull;
  readonly redis: Redis;
  /** The host and port, without credentials. */
  readonly place: string;
}

/**
 * Connects to a `redis://` or `rediss://` URL. Throws a BadInput for an invalid URL or missing packages, and a
 * RuntimeFailed if the first connection fails. After that, it reconnects indefinitely.
 */
export async function connectRedis(url: string): Promise<RedisConnection> {
  const place = addressOf(url);
  const { bull, Redis } = await loadPackages();
  let hasAnswered = false;
  const redis = new Redis(url, {
    lazyConnect: true,
    connectTimeout: connectWithinMs,
    connectionName: queueName,
    // BullMQ requires commands to wait for a reconnection.
    maxRetriesPerRequest: null,
    retryStrategy: (times) => (hasAnswered ? Math.min(100 * times, retryAfterMsMax) : null),
  });
  let reason = '';
  redis.on('error', (error) => {
    reason = error.message;
  });
  try {
    await redis.connect();
    await redis.ping();
  } catch (error) {
    redis.disconnect();
    throw new RuntimeFailed(`cannot connect to Redis at ${place}: ${reason || (error as Error).message}`);
  }
  hasAnswered = true;
  return { bull, redis, place };
}

function addressOf(url: string): string {
  const parsed = URL.canParse(url) ? new URL(url) : undefined;
  if (parsed === undefined || !['redis:', 'rediss:'].includes(parsed.protocol) || parsed.hostname === '') {
    throw BadInput.invalidValue(
      'the queue must be a Redis URL, such as redis://localhost:6379 or rediss://name:password@host',
    );
  }
  return `${parsed.hostname}:${parsed.port || 6379}`;
}

/** Loads the queue's packages, which are optional because few users need them. */
async function loadPackages(): Promise<{ readonly bull: Bull; readonly Redis: typeof Redis }> {
  if (importerOf('bullmq') === undefined || importerOf('ioredis') === undefined)
    throw BadInput.unavailable('the queue needs two optional packages: npm install bullmq ioredis');
  const { Redis } = await importPeer<typeof import('ioredis')>('ioredis', 'queues');
  return { bull: await importPeer<Bull>('bullmq', 'queues'), Redis };
}
