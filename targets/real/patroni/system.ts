/**
 * PostgreSQL replicated under Patroni. Each node also runs a member of the etcd cluster that holds the leader lease.
 */

import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { using } from '../connections.ts';
import { defineServer } from '../define-server.ts';
import { isolationOption, isRolledBack, postgresPort } from '../postgres/connection.ts';
import { clientsOf } from '../sql/services.ts';
import { makeTables } from '../sql/tables.ts';
import { until } from '../until.ts';
import { apiPort, areCaughtUp, fetchMember, isPrimary, knowsPrimary } from './api.ts';
import { guaranteesWith } from './guarantees.ts';
import { etcdPeerPort, plan } from './plan.ts';
import { connectLocal, connectPrimary, replicasPort } from './primary.ts';

/** The time limit for the replicas to clone the first primary. */
const copyMs = 55_000;

async function settled(endpoints: readonly Endpoint[], signal: AbortSignal): Promise<boolean> {
  return areCaughtUp(await Promise.all(endpoints.map((endpoint) => fetchMember(endpoint, signal))));
}

export const patroni = defineServer({
  name: 'patroni',
  summary: 'PostgreSQL with replicas and failover, managed by Patroni on etcd.',
  sources: [
    'https://patroni.readthedocs.io/en/latest/replication_modes.html',
    'https://www.postgresql.org/docs/15/warm-standby.html',
  ],
  defaultWorkload: 'list-append',
  options: [
    isolationOption,
    {
      name: 'synchronous_mode',
      values: ['strict', 'on', 'off'],
      summary: 'Whether only a synchronous replica can be promoted. With strict, commits block if there is none.',
    },
    {
      name: 'synchronous_commit',
      values: ['on', 'remote_apply', 'remote_write', 'local', 'off'],
      summary: 'What a commit waits for: the replica’s flush, apply, or write, the local flush, or nothing.',
    },
    {
      name: 'reads',
      values: ['primary', 'replica'],
      summary: 'Whether read-only transactions go to the primary or to the client’s own node.',
    },
  ],
  guaranteesWith,
  sizes: [3, 5],
  clientPorts: [postgresPort, apiPort],
  // Use OPTIONS, because HAProxy does not read the body of a GET, which makes Patroni log a stack trace under TLS.
  balancedPorts: {
    [postgresPort]: { health: { port: apiPort, path: '/primary', method: 'OPTIONS' } },
    [replicasPort]: { to: postgresPort, health: { port: apiPort, path: '/replica', method: 'OPTIONS' } },
  },
  peerPorts: [postgresPort, apiPort, etcdPeerPort],
  // The lease must expire, and a killed server needs crash recovery, for which Patroni allows a primary five minutes.
  recoveryMs: 120_000,
  clientRouting: 'cluster',
  plan,
  async version(endpoint, signal) {
    const { patroni, server_version: number } = await fetchMember(endpoint, signal);
    if (number === undefined) throw new Error(`PostgreSQL on ${endpoint.node} is not running yet`);
    return `${patroni?.version} with PostgreSQL ${Math.floor(number / 10_000)}.${number % 10_000}`;
  },
  // The first node to start creates the database. `setUp` waits for the others to clone it.
  ready: knowsPrimary,
  async setUp(endpoints) {
    await until((signal) => settled(endpoints, signal), copyMs, 'the replicas did not copy the primary');
    await using(connectPrimary({ endpoint: endpoints[0] as Endpoint, endpoints, options: {} }), makeTables);
  },
  async status(endpoint, signal) {
    const member = await fetchMember(endpoint, signal);
    const primary = isPrimary(member);
    return { role: primary ? 'primary' : member.role, term: member.timeline ?? 0, primary };
  },
  settled,
  clients: clientsOf({
    connect: (setting, readsOnly) =>
      readsOnly && setting.options.reads === 'replica' ? connectLocal(setting) : connectPrimary(setting),
    isRolledBack,
  }),
});
