/** The third-party systems that ftest can run, by name. */
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import { antietcd } from './antietcd/system.ts';
import { cassandra } from './cassandra/system.ts';
import { cockroachdb } from './cockroachdb/system.ts';
import { consul } from './consul/system.ts';
import { etcd } from './etcd/system.ts';
import { galera } from './galera/system.ts';
import { hdfs } from './hdfs/system.ts';
import { kafka } from './kafka/system.ts';
import { mongodb } from './mongodb/system.ts';
import { mysql } from './mysql/system.ts';
import { nats } from './nats/system.ts';
import { patroni } from './patroni/system.ts';
import { postgres } from './postgres/system.ts';
import { rabbitmq } from './rabbitmq/system.ts';
import { redis } from './redis/system.ts';
import { redpanda } from './redpanda/system.ts';
import { spark } from './spark/system.ts';
import { tidb } from './tidb/system.ts';
import { yugabyte } from './yugabyte/system.ts';
import { zookeeper } from './zookeeper/system.ts';

/**
 * The built-in third-party targets, for `extendTarget`. A target loads its optional client package only when a run
 * starts.
 */
export const thirdPartyTargets = {
  etcd,
  consul,
  redis,
  zookeeper,
  kafka,
  redpanda,
  postgres,
  patroni,
  galera,
  mysql,
  rabbitmq,
  nats,
  mongodb,
  cassandra,
  hdfs,
  spark,
  antietcd,
  cockroachdb,
  tidb,
  yugabyte,
} as const;

export const realSystems: ReadonlyMap<string, ServerDefinition> = new Map(Object.entries(thirdPartyTargets));
