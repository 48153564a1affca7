/** The Redis, or Valkey, through which ftest speaks to its workers on other machines, and the packages for that. */
import type * as BullMQ from 'bullmq';
import type { Redis } from 'ioredis';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { checkPeerVersion } from '../../harness/systems/peer-packages.ts';
import { RuntimeFailed } from '../../runtime/failure.ts';

export type Bull = typeof BullMQ;

/** All submitters and workers of one Redis share it; bull-board shows it under this name. */
export const queueName = 'ftest';

const connectWithinMs = 5000;
const retryAfterMsMax = 5000;

export interface Connected {
  readonly bull: Bull;
  readonly redis: Redis;
  /** Without name and password. */
  readonly place: string;
}

/**
 * Throws a BadInput for what is no URL of a Redis, or where the packages are missing; a RuntimeFailed where nobody
 * answers. Once it has answered it is waited for, however long it is away.
 *
 * @param url `redis://` or, with TLS, `rediss://`, with name, password, and number of the database as Redis has them.
 */
export async function connectRedis(url: string): Promise<Connected> {
  const place = placeOf(url);
  const { bull, Redis } = await loadPackages();
  let hasAnswered = false;
  const redis = new Redis(url, {
    lazyConnect: true,
    connectTimeout: connectWithinMs,
    connectionName: queueName,
    // BullMQ asks for this: a command waits for Redis to be back.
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
    throw new RuntimeFailed(`Redis at ${place} must answer, and does not (${reason || (error as Error).message})`);
  }
  hasAnswered = true;
  return { bull, redis, place };
}

function placeOf(url: string): string {
  const parsed = URL.canParse(url) ? new URL(url) : undefined;
  if (parsed === undefined || !['redis:', 'rediss:'].includes(parsed.protocol) || parsed.hostname === '') {
    throw new BadInput(
      'a queue is named by the URL of a Redis, such as redis://localhost:6379 or rediss://name:password@host',
    );
  }
  return `${parsed.hostname}:${parsed.port || 6379}`;
}

/** They are no dependencies of ftest: few need them. */
async function loadPackages(): Promise<{ readonly bull: Bull; readonly Redis: typeof Redis }> {
  checkPeerVersion('bullmq');
  checkPeerVersion('ioredis');
  try {
    const [bull, { Redis }] = await Promise.all([import('bullmq'), import('ioredis')]);
    return { bull, Redis };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw error;
    throw new BadInput('a queue needs two packages that do not come with ftest: npm install bullmq ioredis', {
      cause: error,
    });
  }
}
