/** Redis with Sentinel. Each node runs both, unless the Sentinels have separate nodes. */

import { reachPort } from '../../../harness/systems/reach.ts';
import {
  type Endpoint,
  installationOnPath,
  type NodePlan,
  type Placement,
  recoveryAfter,
  type ServerDefinition,
} from '../../../harness/systems/server-definition.ts';
import type { TlsFiles } from '../../../harness/systems/tls.ts';
import { defineServer } from '../define-server.ts';
import { durable, guaranteeing, type Terms, withoutCrashes } from '../guarantees.ts';
import { changedParameters } from '../tuning.ts';
import { until } from '../until.ts';
import { groupName, hasRedis, hasSentinel, redisPort, sentinelPort } from './client.ts';
import { runCommand } from './connection.ts';
import { digests } from './digest.ts';
import { operations } from './operations.ts';
import { clients } from './services.ts';
import { tuningParameters } from './tuning.ts';

const volume = '/data';

/** The time limit for the Sentinels to discover each other and the replicas. */
const setUpTimeoutMs = 50_000;

const dataCheckers = [
  ...['linearizable', 'causal', 'set', 'set-full', 'causal-reverse', 'final-reads'],
  ...['counter', 'eventual-counter', 'total-queue', 'list-append', 'rw-register', 'long-fork'],
];

const replicated: Terms = {
  under: ['operate'],
  except: 'replication is asynchronous, so a failover loses acknowledged writes',
};
const unsynced: Terms = {
  under: [...withoutCrashes, 'operate'],
  except: 'writes are acknowledged before they are on disk',
};

/** A single Redis has no failover, so its guarantees depend only on syncing. */
const guaranteesWith: NonNullable<ServerDefinition['guaranteesWith']> = (
  { appendfsync },
  _service,
  _isBalanced,
  nodes,
) => {
  const terms = nodes !== 1 ? replicated : appendfsync === 'always' ? durable : unsynced;
  return [...guaranteeing(terms, ...dataCheckers), { property: 'recovery', ...durable }];
};

export const redis = defineServer({
  name: 'redis',
  summary: 'Redis with Sentinel: registers, sets, counters, queues, and transactions, with failover.',
  sources: [
    'https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/',
    'https://redis.io/docs/latest/develop/reference/sentinel-clients/',
  ],
  defaultWorkload: 'register',
  options: [
    {
      name: 'appendfsync',
      values: ['everysec', 'always', 'no'],
      summary: 'When Redis syncs its append-only file.',
      isExplored: true,
    },
    {
      name: 'aof-use-rdb-preamble',
      values: ['yes', 'no'],
      summary: 'Whether a rewrite of the append-only file stores a snapshot or commands.',
      isExplored: true,
    },
    {
      name: 'min-replicas-to-write',
      values: ['0', '1'],
      summary: 'The number of replicas that must have responded in the last second for the master to accept writes.',
    },
    {
      name: 'wait',
      values: ['0', '1', '2'],
      summary: 'The number of replicas that must acknowledge a write, using WAIT.',
    },
    {
      name: 'sentinels',
      values: ['beside', 'apart'],
      summary: 'Whether a Sentinel runs on each Redis node, or three Sentinels run on separate nodes.',
    },
  ],
  tuningParameters,
  guaranteesWith,
  sizes: [3, 5, 1],
  roles: ({ sentinels }) =>
    sentinels === 'apart' ? { redis: { nodes: 3 }, sentinel: { nodes: 3, clients: false } } : undefined,
  clientPorts: [redisPort, sentinelPort],
  clientPortsOf: (id) => (id.startsWith('sentinel') ? [sentinelPort] : [redisPort, sentinelPort]),
  peerPorts: [redisPort, sentinelPort],
  clientRouting: 'cluster',
  // A Sentinel that was paused starts no failover during TILT mode, and retries one after twice its timeout.
  recoveryMs: recoveryAfter({ tiltPeriod: 30_000, failoverRetry: 12_000 }),
  plan,
  async version(endpoint) {
    const port = hasRedis(endpoint) ? redisPort : sentinelPort;
    const info = await runCommand<string>(reachPort(endpoint, port), 'INFO', 'server');
    const valkey = /^valkey_version:(\S+)/m.exec(info)?.[1];
    return valkey === undefined ? /^redis_version:(\S+)/m.exec(info)?.[1] : `Valkey ${valkey}`;
  },
  setUp: (endpoints) =>
    until(() => isClusterFormed(endpoints), setUpTimeoutMs, 'the Sentinels did not find each other and all replicas'),
  async status(endpoint) {
    if (!hasRedis(endpoint)) return { role: 'sentinel', term: 0, primary: false };
    const [role] = await askRole(endpoint);
    return { role: role === 'slave' ? 'replica' : String(role), term: 0, primary: role === 'master' };
  },
  async settled(endpoints) {
    const sentinels = endpoints.filter(hasSentinel);
    const masters = await Promise.all(sentinels.map((endpoint) => askSentinel(endpoint, 'GET-MASTER-ADDR-BY-NAME')));
    const master = masters[0]?.[0];
    if (master === undefined || masters.some(([address]) => address !== master)) return false;
    const databases = endpoints.filter(hasRedis);
    const roles = await Promise.all(databases.map(askRole));
    return roles.every(([role, masterAddress, , link], i) =>
      databases[i]?.inside === master ? role === 'master' : masterAddress === master && link === 'connected',
    );
  },
  digests,
  operations,
  clients,
});

const askSentinel = (endpoint: Endpoint, command: string): Promise<readonly string[]> =>
  runCommand(reachPort(endpoint, sentinelPort), 'SENTINEL', command, groupName);
const askRole = (endpoint: Endpoint): Promise<readonly string[]> => runCommand(reachPort(endpoint, redisPort), 'ROLE');

/** Whether every Sentinel knows all other Sentinels and all replicas. */
async function isClusterFormed(endpoints: readonly Endpoint[]): Promise<boolean> {
  const sentinels = endpoints.filter(hasSentinel);
  const replicas = endpoints.filter(hasRedis).length - 1;
  const known = await Promise.all(
    sentinels.map(async (endpoint) => {
      const fields = await askSentinel(endpoint, 'MASTER');
      const count = (name: string): number => Number(fields[fields.indexOf(name) + 1]);
      return count('num-slaves') >= replicas && count('num-other-sentinels') >= sentinels.length - 1;
    }),
  );
  return known.every(Boolean);
}

/** Returns the listener settings. With TLS, the plain port is disabled and clients must present a certificate. */
function listening(port: number, tls: TlsFiles | undefined): readonly string[] {
  if (tls === undefined) return [`port ${port}`];
  const files = [`tls-cert-file ${tls.certFile}`, `tls-key-file ${tls.keyFile}`, `tls-ca-cert-file ${tls.caFile}`];
  return ['port 0', `tls-port ${port}`, 'tls-replication yes', ...files];
}

/** Redis and Sentinel persist state by rewriting their configuration files, so the plan writes them only once. */
function plan({ role, address, members, options, tls }: Placement): NodePlan {
  const master = members[0]?.address as string;
  const quorum = Math.floor(members.filter(hasSentinel).length / 2) + 1;
  const commonLines = ['bind * -::*', 'protected-mode no', `dir ${volume}`];
  const redisLines = [
    ...commonLines,
    ...listening(redisPort, tls),
    'appendonly yes',
    `appendfsync ${options.appendfsync}`,
    `aof-use-rdb-preamble ${options['aof-use-rdb-preamble'] ?? 'yes'}`,
    ...changedParameters(tuningParameters, options).map((setting) => setting.join(' ')),
    `min-replicas-to-write ${options['min-replicas-to-write']}`,
    'min-replicas-max-lag 1',
    'repl-ping-replica-period 1',
    'repl-timeout 10',
    ...(address === master ? [] : [`replicaof ${master} ${redisPort}`]),
  ];
  const sentinelLines = [
    ...commonLines,
    ...listening(sentinelPort, tls),
    `sentinel monitor ${groupName} ${master} ${redisPort} ${quorum}`,
    `sentinel down-after-milliseconds ${groupName} 2000`,
    `sentinel failover-timeout ${groupName} 6000`,
  ];
  const processes = {
    redis: { command: [`${volume}/redis.conf`] },
    sentinel: { command: [`${volume}/sentinel.conf`, '--sentinel'] },
  };
  const once = (lines: readonly string[]) => ({ text: `${lines.join('\n')}\n`, once: true }) as const;
  return {
    image: {
      programs: [{ name: 'redis-server', debianPackage: 'redis-server' }],
      official: 'redis:7.4',
      installation: installationOnPath('redis-server', '6.2'),
    },
    entrypoint: ['redis-server'],
    ...(role === undefined ? { processes } : processes[role as keyof typeof processes]),
    files: { [`${volume}/redis.conf`]: once(redisLines), [`${volume}/sentinel.conf`]: once(sentinelLines) },
    volumes: [volume],
  };
}
