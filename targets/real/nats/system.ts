/** NATS JetStream: one stream with a replica on each node. */

import { findIn } from '../../../harness/systems/program-dir.ts';
import {
  type Endpoint,
  installationOnPath,
  type NodePlan,
  type Placement,
  recoveryAfter,
} from '../../../harness/systems/server-definition.ts';
import type { Guarantee, TargetOption } from '../../../node-contract/system.ts';
import { defineServer } from '../define-server.ts';
import { getJson } from '../get-json.ts';
import { durable, guaranteeing, never, type Options, type Terms, withoutPowerFailure } from '../guarantees.ts';
import { hasSetting } from '../known-settings.ts';
import { onPath } from '../on-path.ts';
import { valueSize } from '../padding.ts';
import { changedParameters } from '../tuning.ts';
import { until } from '../until.ts';
import { clientPort, makeStream, systemUser } from './client.ts';
import { digests } from './digest.ts';
import { monitoringPort, streamOf } from './monitoring.ts';
import { operations } from './operations.ts';
import { openRegister } from './register.ts';
import { openSet } from './set.ts';
import { setUpService } from './set-up.ts';
import { ackWait, history, maxAckPending, maxOutstandingCatchup } from './tuning.ts';
import { openWorkQueue } from './work-queue.ts';

const clusterPort = 6222;

const volume = '/data';
const configuration = '/conf/nats.conf';

/** The time limit for electing the metadata leader, which creates streams. */
const firstElectionMs = 30_000;

const unsynced: Terms = {
  under: [...withoutPowerFailure, 'operate'],
  except: 'messages are acknowledged up to two minutes before they are synced',
};

const dataCheckers = ['set', 'total-queue', 'causal', 'final-reads', 'recovery', 'convergence'];
const stale = never('a replica serves the reads of a set from its local state');

function guaranteesWith({ sync_interval: interval }: Options, service?: string): readonly Guarantee[] {
  const stored = interval === 'always' ? durable : unsynced;
  return [
    ...guaranteeing(stored, ...dataCheckers),
    { property: 'linearizable', ...(service === 'register' ? stored : stale) },
    ...guaranteeing(stale, 'set-full', 'causal-reverse'),
  ];
}

/** Whether the selected or installed release is known to have `sync_interval`. An older one does not start with it. */
const canSyncAlways: NonNullable<TargetOption['isExploredWith']> = ({ programDir, image }) => {
  const server = programDir === undefined ? onPath('nats-server') : findIn(programDir, 'nats-server');
  return image === undefined && hasSetting(server, 'sync_interval');
};

export const nats = defineServer({
  name: 'nats',
  summary: 'NATS JetStream: a replicated stream, as sets, a key-value store, and a durable consumer.',
  sources: [
    'https://docs.nats.io/nats-concepts/jetstream',
    'https://docs.nats.io/reference/config/jetstream/sync_interval',
    'https://jepsen.io/analyses/nats-2.12.1',
  ],
  defaultWorkload: 'set',
  options: [
    {
      name: 'sync_interval',
      values: ['2m', 'always'],
      summary: 'How often a server syncs to disk. With always, it syncs before acknowledging.',
      isExploredWith: canSyncAlways,
    },
  ],
  tuningParameters: [history, ackWait, maxAckPending, maxOutstandingCatchup, valueSize],
  guaranteesWith,
  sizes: [3, 5, 1],
  clientPorts: [clientPort, monitoringPort],
  peerPorts: [clusterPort],
  // Routes usually outlast a partition, so most of the wait is TCP backoff, which the harness adds.
  recoveryMs: recoveryAfter({ maxElectionTimeout: 9000 }),
  // A stream then stays frozen until a restart: https://docs.nats.io/release-notes/whats_new/whats_new_214
  haltedInLog: /critical write error|JetStream out of .*will be DISABLED/i,
  plan,
  version: async (endpoint, signal) =>
    (await getJson<{ version: string }>(endpoint, monitoringPort, '/varz', signal)).version,
  setUp: (endpoints) =>
    until(
      () => makeStream(endpoints[0] as Endpoint, endpoints.length).then(() => true),
      firstElectionMs,
      'could not create the stream',
    ),
  setUpService,
  operations,
  digests,
  async status(endpoint, signal, polling) {
    const { cluster } = await streamOf(endpoint, signal, polling);
    const primary = cluster.leader === endpoint.node;
    return { role: primary ? 'leader' : 'follower', term: 0, primary };
  },
  async settled(endpoints, signal) {
    const streams = await Promise.all(endpoints.map((endpoint) => streamOf(endpoint, signal)));
    const [first] = streams;
    return streams.every(
      ({ cluster, state }) =>
        cluster.leader !== undefined &&
        cluster.leader === first?.cluster.leader &&
        state.last_seq === first.state.last_seq,
    );
  },
  clients: { set: openSet, register: openRegister, 'work-queue': openWorkQueue },
});

function plan({ id, members, options, tls }: Placement): NodePlan {
  const certificates = tls && { ca_file: tls.caFile, cert_file: tls.certFile, key_file: tls.keyFile, verify: true };
  const secure = certificates === undefined ? '' : `tls: ${JSON.stringify(certificates, null, 2)}\n`;
  const routes = members.map((member) => `nats://${member.address}:${clusterPort}`);
  const cluster = `cluster {
  name: ftest
  listen: "0.0.0.0:${clusterPort}"
  routes: ${JSON.stringify(routes)}
${secure}}
`;
  // Omit the default, because servers before 2.10 do not support this setting.
  const sync = options.sync_interval === '2m' ? '' : `  sync_interval: ${options.sync_interval}\n`;
  const tuning = changedParameters([maxOutstandingCatchup], options, '_').map(
    ([name, value]) => `  ${name}: ${value}\n`,
  );
  const settings = `server_name: ${id}
listen: "0.0.0.0:${clientPort}"
${tls === undefined ? 'http' : 'https'}: "0.0.0.0:${monitoringPort}"
${secure}jetstream {
  store_dir: ${volume}
${sync}${tuning.join('')}}
accounts { $SYS { users: [{ user: ${systemUser.user}, password: ${systemUser.pass} }] } }
${members.length === 1 ? '' : cluster}`;
  return {
    image: {
      programs: [{ name: 'nats-server', debianPackage: 'nats-server' }],
      official: 'nats:2.12',
      installation: installationOnPath('nats-server', '2.2'),
    },
    entrypoint: ['nats-server', '--config', configuration],
    files: { [configuration]: settings },
    volumes: [volume],
  };
}
