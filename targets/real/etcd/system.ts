/** etcd: a key-value store replicated by Raft. */

import {
  type Endpoint,
  installationOnPath,
  type NodePlan,
  type Placement,
  recoveryAfter,
} from '../../../harness/systems/server-definition.ts';
import type { ServiceName } from '../../../node-contract/service.ts';
import type { Guarantee } from '../../../node-contract/system.ts';
import { defineServer } from '../define-server.ts';
import { getJson } from '../get-json.ts';
import { durable, never, type Options, withoutFaults } from '../guarantees.ts';
import { valueSize } from '../padding.ts';
import { flagsOf } from '../sql/flags.ts';
import { until } from '../until.ts';
import { digests } from './digest.ts';
import { clientPort } from './gateway.ts';
import { openLease } from './lease.ts';
import { openLock } from './lock.ts';
import { addMember, memberFlags, peerPort, removeMember } from './members.ts';
import { operations } from './operations.ts';
import { openRegister } from './register.ts';
import { openSet } from './set.ts';
import { fetchRole, fetchStatus } from './status.ts';
import { urlOf } from './tls.ts';
import { tuningEnvironment, tuningParameters } from './tuning.ts';
import { openTxn } from './txn.ts';
import { openWatch } from './watch.ts';

/** The port for health and metrics, which responds even while the client port is waiting for a quorum. */
const healthPort = 2381;

const volume = '/var/lib/etcd';

/** The time limit for every member of a new cluster to learn of a leader. */
const firstElectionMs = 30_000;

/** Checkers that require fresh reads. */
const freshReadCheckers = ['linearizable', 'list-append', 'rw-register', 'set', 'set-full'];
/** Checkers that only require reads to see a past state and never move backwards. */
const monotonicReadCheckers = ['long-fork', 'causal', 'causal-reverse'];
const lockCheckers = ['lock-ownership', 'linearizable'];

/** Returns the guarantees. Each option weakens only those of the services that it affects. */
function guaranteesWith({ reads, lease }: Options, service?: ServiceName, isBalanced = false): readonly Guarantee[] {
  const all = [
    ...freshReadCheckers,
    ...monotonicReadCheckers,
    'lock-ownership',
    'watch',
    'lease',
    'recovery',
    'convergence',
  ];
  const expiring = withoutFaults('a lock is lost when its lease is not renewed in time');
  const stale = never('a member serves reads from its local state, which may be stale');
  return all.map((property) => {
    if (service === 'lock')
      return { property, ...(lease === '2s' && lockCheckers.includes(property) ? expiring : durable) };
    // A load balancer may send the next request to a member that is further behind.
    const needsFreshReads = freshReadCheckers.includes(property) || (isBalanced && property === 'causal');
    return { property, ...(reads === 'serializable' && needsFreshReads ? stale : durable) };
  });
}

export const etcd = defineServer({
  name: 'etcd',
  summary: 'etcd: registers, transactions, sets, locks, leases, and watches, replicated by Raft.',
  sources: [
    'https://etcd.io/docs/v3.4/learning/api_guarantees/',
    'https://etcd.io/docs/v3.4/dev-guide/api_grpc_gateway/',
    'https://jepsen.io/analyses/etcd-3.4.3',
  ],
  defaultWorkload: 'register',
  options: [
    {
      name: 'reads',
      values: ['linearizable', 'serializable'],
      summary: 'Whether reads are confirmed by a quorum, or served locally and possibly stale.',
    },
    {
      name: 'lease',
      values: ['run', '2s'],
      summary: 'The lease time of a lock: longer than the run, or two seconds.',
    },
    {
      name: 'progress',
      values: ['none', 'requested'],
      summary: 'Whether each new watch asks for a progress notification.',
      isExplored: true,
    },
  ],
  tuningParameters: [...tuningParameters, valueSize],
  guaranteesWith,
  clientPorts: [clientPort, healthPort],
  peerPorts: [peerPort],
  // The transfer of a snapshot has no timeout. If its receiver loses power, only a keep-alive probe makes the leader try again.
  recoveryMs: recoveryAfter({ peerKeepAlive: 30_000 }),
  membership: { remove: removeMember, add: addMember },
  operations,
  plan,
  version: async (endpoint, signal) => (await fetchStatus(endpoint, signal)).version,
  // Any response counts. Without a quorum a member reports itself as unhealthy, but it has finished starting.
  ready: (endpoint, signal) =>
    getJson(endpoint, healthPort, '/health', signal).then(
      () => true,
      () => false,
    ),
  async setUp(endpoints) {
    const waitForLeader = (endpoint: Endpoint): Promise<void> =>
      until(
        async (signal) => (await fetchStatus(endpoint, signal)).leader !== '0',
        firstElectionMs,
        `${endpoint.node} did not learn of a leader`,
      );
    await Promise.all(endpoints.map(waitForLeader));
  },
  status: fetchRole,
  raftTerms: true,
  digests,
  equalPositions: true,
  async settled(endpoints, signal) {
    const all = await Promise.all(endpoints.map((endpoint) => fetchStatus(endpoint, signal)));
    const [first] = all;
    return all.every(
      ({ leader, term, applied }) =>
        leader !== '0' && leader === first?.leader && term === first.term && applied === first.applied,
    );
  },
  clients: { register: openRegister, txn: openTxn, set: openSet, lock: openLock, watch: openWatch, lease: openLease },
});

/**
 * Plans a member. The heartbeat interval and election timeout are etcd's defaults, set explicitly because results
 * depend on them.
 */
function plan(placement: Placement): NodePlan {
  const { joined, tls } = placement;
  const flags = {
    // A subfolder, because etcd wants to create it with private permissions. A rejoining member needs an empty one.
    ...memberFlags(placement, `${volume}/data${joined ?? ''}`),
    'listen-metrics-urls': urlOf('0.0.0.0', healthPort, tls),
    'initial-cluster-state': joined === undefined ? 'new' : 'existing',
    'heartbeat-interval': '100',
    'election-timeout': '1000',
    // Long transactions exceed the default of 128.
    'max-txn-ops': '1024',
  };
  return {
    image: {
      programs: [{ name: 'etcd', debianPackage: 'etcd-server' }],
      official: 'quay.io/coreos/etcd:v3.5.21',
      installation: installationOnPath('etcd', '3.4'),
    },
    // No path, because it differs between images.
    entrypoint: ['etcd'],
    command: flagsOf(flags),
    environment: tuningEnvironment(placement),
    volumes: [volume],
  };
}
