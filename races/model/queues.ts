/**
 * Distinguishes the bookkeeping of well-known job queues from an application's own statements and data. A library is identified by
 * the columns of its tables, or by the form of its commands, which also show its prefix. A name alone leaves no data out.
 */

import type { Footprint } from '../../application/statements/footprint.ts';
import { keyPatternOf } from '../../application/statements/redis-footprint.ts';
import { groupBy } from '../../checkers/group-by.ts';
import type { DecodedRequest } from '../../harness/recording/decoded-request.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import type { Installation, QueueUse } from './queues/installation.ts';
import { redisQueues } from './queues/redis-queues.ts';
import { keyPatternsOf, RedisRecognizer } from './queues/redis-recognizer.ts';
import { sqlQueues } from './queues/sql-queues.ts';
import { SqlRecognizer, type TableColumns, tablePatternsOf } from './queues/sql-recognizer.ts';

export type { Installation, QueueUse, TableColumns };

export const distinctInstallations = (all: readonly Installation[]): readonly Installation[] => [
  ...new Map(all.map((each) => [JSON.stringify(each), each])).values(),
];

export const describeInstallation = ({ library, prefix }: Installation): string =>
  prefix === '' ? library : `${library} (with the prefix ${keyPatternOf(maskSecrets(prefix))})`;

export class QueueRecognizer {
  readonly #redis: RedisRecognizer;
  readonly #sql: SqlRecognizer;

  /**
   * @param readSchemas Returns the tables of each database, as the same object while they are unchanged.
   * @param known The installations that earlier runs have identified.
   */
  constructor(readSchemas: () => readonly TableColumns[], known: readonly Installation[] = []) {
    const byStore = groupBy(known, ({ store }) => store);
    this.#redis = new RedisRecognizer(byStore.get('redis') ?? []);
    this.#sql = new SqlRecognizer(readSchemas, byStore.get('sql') ?? []);
  }

  get installations(): readonly Installation[] {
    return [...this.#redis.installations, ...this.#sql.installations];
  }

  /** Returns undefined unless the statement is only the bookkeeping of a queue. */
  useOf(decoded: DecodedRequest | undefined, footprint: Footprint): QueueUse | undefined {
    if (decoded === undefined || decoded.protocol === 'http') return undefined;
    const use = decoded.protocol === 'redis' ? this.#redis.useOf(decoded) : this.#sql.useOf(decoded, footprint);
    return use?.task ? { ...use, task: keyPatternOf(maskSecrets(use.task)) } : use && { library: use.library };
  }
}

/**
 * Returns the patterns for `DataRules.ignored` that cover the bookkeeping of these installations.
 *
 * @param nodes The application's nodes, after which a library may name its heartbeats.
 */
export const queuePlacesOf = (
  installations: readonly Installation[],
  nodes: readonly string[] = [],
): readonly string[] =>
  installations.flatMap((each) =>
    each.store === 'sql' ? tablePatternsOf(each) : keyPatternsOf(each, nodes).map((key) => `* ${keyPatternOf(key)}`),
  );

/** Whether no setting makes the library deliver a job again after its worker was killed. */
export const losesJobOnKill = (library: string): boolean =>
  [...redisQueues, ...sqlQueues].some((queue) => queue.library === library && queue.losesJobOnKill);
