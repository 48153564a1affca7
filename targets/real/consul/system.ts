/** Consul, with a server on each node. */

import {
  type Endpoint,
  installationOnPath,
  type NodePlan,
  type Placement,
  recoveryAfter,
} from '../../../harness/systems/server-definition.ts';
import type { TlsFiles } from '../../../harness/systems/tls.ts';
import type { ServiceName } from '../../../node-contract/service.ts';
import type { Guarantee } from '../../../node-contract/system.ts';
import { using } from '../connections.ts';
import { defineServer } from '../define-server.ts';
import { durable, guaranteeing, never, type Options, type Terms, withoutFaults } from '../guarantees.ts';
import { until } from '../until.ts';
import { Agent, httpPort } from './agent.ts';
import { openRegister, openSet } from './client.ts';
import { openLock } from './lock.ts';

const rpcPort = 8300;
const serfPort = 8301;

const volume = '/data';

/** The time limit for the servers to find each other and elect a leader. */
const setUpTimeoutMs = 50_000;

function readsWith({ reads }: Options): Terms {
  if (reads === 'stale') return never('any server serves reads from its local state, which may be stale');
  if (reads === 'default') return withoutFaults('a leader may serve stale reads around an election');
  return durable;
}

const locksWith = ({ NodeChecks }: Options): Terms =>
  NodeChecks === 'serfHealth' ? withoutFaults('a lock is lost when its node is declared dead') : durable;

function guaranteesWith(options: Options, service?: ServiceName): readonly Guarantee[] {
  const fresh = service === 'lock' ? locksWith(options) : readsWith(options);
  return [
    ...guaranteeing(fresh, 'linearizable'),
    ...guaranteeing(readsWith(options), 'causal', 'set-full'),
    ...guaranteeing(locksWith(options), 'lock-ownership'),
    // These hold even with stale reads, because a server's state never moves backwards.
    ...guaranteeing(durable, 'set', 'causal-reverse', 'final-reads', 'recovery'),
  ];
}

export const consul = defineServer({
  name: 'consul',
  summary: 'Consul: registers, sets, and locks, replicated by Raft.',
  sources: [
    'https://www.consul.io/api/features/consistency',
    'https://developer.hashicorp.com/consul/docs/automate/session',
    'https://aphyr.com/posts/316-call-me-maybe-etcd-and-consul',
  ],
  defaultWorkload: 'register',
  options: [
    {
      name: 'reads',
      values: ['consistent', 'default', 'stale'],
      summary: 'Whether the leader confirms reads with a quorum, the leader trusts its lease, or any server responds.',
    },
    {
      name: 'NodeChecks',
      values: ['none', 'serfHealth'],
      summary: 'Whether a session and its lock end when the node is declared dead.',
    },
  ],
  guaranteesWith,
  sizes: [3, 5, 1],
  clientPorts: [httpPort],
  peerPorts: [rpcPort, serfPort],
  // Serf contacts a failed member only once per interval. Autopilot then delays the server's promotion to a voter.
  recoveryMs: recoveryAfter({ ReconnectInterval: 30_000, TCPTimeout: 10_000, ServerStabilizationTime: 10_000 }),
  plan,
  version: async (endpoint, signal) => (await selfOf(endpoint, signal)).Config.Version,
  setUp: (endpoints) => until(() => settled(endpoints), setUpTimeoutMs, 'the servers did not elect a leader'),
  async status(endpoint, signal) {
    const { state, term } = await raftOf(endpoint, signal);
    return { role: state.toLowerCase(), term: Number(term), primary: state === 'Leader' };
  },
  // hashicorp/raft syncs a term before it reports it (setCurrentTerm in raft.go).
  raftTerms: true,
  settled,
  clients: { register: openRegister, set: openSet, lock: openLock },
});

interface Self {
  readonly Config: { readonly Version: string };
  /** Consul reports all statistics as strings. */
  readonly Stats: { readonly raft: { readonly state: string; readonly term: string; readonly applied_index: string } };
}

const raftOf = async (endpoint: Endpoint, signal?: AbortSignal) => (await selfOf(endpoint, signal)).Stats.raft;

const selfOf = (endpoint: Endpoint, signal?: AbortSignal): Promise<Self> =>
  using(new Agent(endpoint), (agent) => agent.get<Self>('agent/self', signal)) as Promise<Self>;

/** Whether there is exactly one leader, and all servers have the same term and applied index. */
async function settled(endpoints: readonly Endpoint[], signal?: AbortSignal): Promise<boolean> {
  const all = await Promise.all(endpoints.map((endpoint) => raftOf(endpoint, signal)));
  return (
    all.filter(({ state }) => state === 'Leader').length === 1 &&
    all.every(({ term, applied_index }) => term === all[0]?.term && applied_index === all[0].applied_index)
  );
}

/** Enables TLS for the API and Raft. Gossip does not support TLS. */
const tlsSettings = ({ caFile, certFile, keyFile }: TlsFiles): readonly string[] => [
  `-hcl=ports { http = -1 https = ${httpPort} }`,
  `-hcl=ca_file = "${caFile}" cert_file = "${certFile}" key_file = "${keyFile}"`,
  '-hcl=verify_incoming = true verify_outgoing = true',
];

function plan({ id, address, members, tls }: Placement): NodePlan {
  const toHaveIt = 'micromamba create --prefix ~/consul --channel conda-forge consul, then add --program-dir ~/consul';
  return {
    image: {
      programs: [{ name: 'consul', toHaveIt }],
      official: 'hashicorp/consul:1.20',
      installation: installationOnPath('consul', '1.7'),
    },
    entrypoint: ['consul'],
    command: [
      ...['agent', '-server', `-bootstrap-expect=${members.length}`, `-node=${id}`, `-data-dir=${volume}`],
      ...[`-bind=${address}`, '-client=0.0.0.0', '-retry-interval=1s'],
      ...members.map((member) => `-retry-join=${member.address}`),
      '-hcl=disable_update_check = true ports { serf_wan = -1 dns = -1 }',
      // The recommended value for production. The default takes five times as long to detect a failed leader.
      '-hcl=performance { raft_multiplier = 1 }',
      ...(tls === undefined ? [] : tlsSettings(tls)),
    ],
    volumes: [volume],
  };
}
