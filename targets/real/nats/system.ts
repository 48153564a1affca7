/** NATS JetStream: one stream with a replica on each node. */

import {
  type ContainerPlan,
  type Endpoint,
  installationOnPath,
  type Placement,
  recoveryAfter,
} from '../../../harness/systems/container-system.ts';
import type { Guarantee } from '../../../node-contract/system.ts';
import { defineServer } from '../define-server.ts';
import { getJson } from '../get-json.ts';
import { durable, guaranteeing, never, type Options, type Terms, withoutPowerFailure } from '../guarantees.ts';
import { until } from '../until.ts';
import { clientPort, makeStream, openSet, streamName } from './client.ts';

export const monitoringPort = 8222;
const clusterPort = 6222;

const volume = '/data';
const configuration = '/conf/nats.conf';

/** The time limit for electing the metadata leader, which creates streams. */
const firstElectionMs = 30_000;

const unsynced: Terms = {
  under: withoutPowerFailure,
  except: 'messages are acknowledged up to two minutes before they are synced',
};

const guaranteesWith = ({ sync_interval: interval }: Options): readonly Guarantee[] => [
  ...guaranteeing(interval === 'always' ? durable : unsynced, 'set', 'final-reads', 'recovery', 'convergence'),
  ...guaranteeing(never('a replica serves reads from its local state'), 'set-full', 'linearizable', 'causal-reverse'),
];

export const nats = defineServer({
  name: 'nats',
  summary: 'NATS JetStream: sets of messages in a replicated stream.',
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
    },
  ],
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
        state.last_seq === first.state.last_seq &&
        state.messages === first.state.messages,
    );
  },
  clients: { set: openSet },
});

interface Stream {
  readonly cluster: { readonly leader?: string };
  /** The state of the queried node's replica. */
  readonly state: { readonly last_seq: number; readonly messages: number };
}

interface Account {
  readonly stream_detail?: readonly (Stream & { readonly name: string })[];
}

type Details = { readonly account_details?: readonly Account[] };

/** @see https://docs.nats.io/running-a-nats-service/nats_admin/monitoring */
async function streamOf(endpoint: Endpoint, signal: AbortSignal, polling?: AbortSignal): Promise<Stream> {
  const details = await getJson<Details>(endpoint, monitoringPort, '/jsz?streams=true', signal, polling);
  const streams = (details.account_details ?? []).flatMap((account) => account.stream_detail ?? []);
  const stream = streams.find(({ name }) => name === streamName);
  if (stream === undefined) throw new Error(`${endpoint.node} has no stream`);
  return stream;
}

function plan({ id, members, options, tls }: Placement): ContainerPlan {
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
  const settings = `server_name: ${id}
listen: "0.0.0.0:${clientPort}"
${tls === undefined ? 'http' : 'https'}: "0.0.0.0:${monitoringPort}"
${secure}jetstream {
  store_dir: ${volume}
${sync}}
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
