/** Distinguishes the bookkeeping of well-known job queues from an application's own statements and data. */

import { maskSecrets } from '../secrets/secrets.ts';
import type { DecodedRequest, RedisRequest, SqlRequest } from '../statements/decoded-request.ts';
import type { Footprint } from '../statements/footprint.ts';
import { keyPatternOf } from './names.ts';
import { isBlockingRead, redisCommandOf } from './queues/redis-command.ts';
import { isAmbiguousBookkeeping, redisQueues } from './queues/redis-queues.ts';
import { sqlQueueOf, sqlQueues } from './queues/sql-queues.ts';

export interface QueueUse {
  /** The library's name, or `Redis` or `SQL` if the statement does not identify it. */
  readonly library: string;
  /** The name of the application's task, if the statement enqueues one. */
  readonly task?: string;
}

const useOf = (library: string, task: string | undefined): QueueUse =>
  task ? { library, task: keyPatternOf(maskSecrets(task)) } : { library };

function execUseOf({ writes }: Footprint): QueueUse | undefined {
  if (writes.length === 0) return undefined;
  const written = writes.map((place) => place.slice(place.indexOf(' ') + 1));
  const queue = redisQueues.find(
    ({ keys, transactions }) => written.every((key) => keys.test(key)) || transactions?.test(written.join(' ')),
  );
  return queue && { library: queue.library };
}

function redisUseOf(request: RedisRequest, footprint: Footprint): QueueUse | undefined {
  const command = redisCommandOf(request);
  if (command.name === 'exec') return execUseOf(footprint);
  if (command.keys.length === 0) return undefined;
  for (const queue of redisQueues) {
    const task = queue.taskOf(command);
    const ownsKeys = command.keys.every((key) => queue.keys.test(key));
    if (task !== undefined || ownsKeys || queue.recognizes?.(command)) return useOf(queue.library, task);
  }
  return isBlockingRead(command) || isAmbiguousBookkeeping(command) ? { library: 'Redis' } : undefined;
}

function sqlUseOf(request: SqlRequest, footprint: Footprint): QueueUse | undefined {
  const queue = sqlQueueOf(request, footprint);
  return queue && useOf(queue.library, queue.taskOf?.(request));
}

/**
 * Returns undefined unless the statement is only the bookkeeping of a queue.
 *
 * @param footprint For a commit, it should list the writes of its transaction.
 */
export function queueUseOf(decoded: DecodedRequest | undefined, footprint: Footprint): QueueUse | undefined {
  if (decoded === undefined || decoded.protocol === 'http') return undefined;
  return decoded.protocol === 'redis' ? redisUseOf(decoded, footprint) : sqlUseOf(decoded, footprint);
}

/**
 * Returns the patterns for `DataRules.ignored` that cover the bookkeeping of these libraries.
 *
 * @param nodes The application's nodes, after which Sidekiq names its heartbeats.
 */
export function queuePlacesOf(libraries: readonly string[], nodes: readonly string[] = []): readonly string[] {
  const isUsed = ({ library }: QueueUse): boolean => libraries.includes(library);
  const keys = redisQueues
    .filter(isUsed)
    .flatMap(({ places, placeOfHost }) => [...places, ...(placeOfHost ? nodes.map(placeOfHost) : [])]);
  const tables = sqlQueues.filter(isUsed).flatMap(({ names }) => names);
  return [...keys.map((key) => `* ${key}`), ...tables];
}

/** Whether no setting makes the library deliver a job again after its worker was killed. */
export const losesJobOnKill = (library: string): boolean =>
  redisQueues.some((queue) => queue.library === library && queue.losesJobOnKill);
