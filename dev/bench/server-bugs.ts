/**
 * The bugs of servers that are searched in the simulator. One search of a release serves all of its bugs. The symptoms
 * are model-labelled, and a finding counts for the first one that it matches.
 */
import { builtEtcd, nats, oldEtcd, postgres, raftStore } from '../track-record/entries.ts';
import { maven, type Release } from '../track-record/releases.ts';
import type { Symptoms } from './bug-symptoms.ts';

const wrongData = ['linearizable', 'set', 'durable', 'convergence', 'bank', 'queue', 'kafka'];
const wrongEtcdData = [...wrongData, 'list-append', 'rw-register'];
const outage = ['recovery', 'nodes'];

const powerFailures = ['lose-unfsynced', 'torn-write'];
const crashes = ['kill', 'stop', ...powerFailures];
const diskErrors = ['failed-fsync', 'eio', 'enospc', 'fail-call', 'call-error'];

export interface AffectedRelease {
  readonly target: string;
  readonly release: Release;
  /** The config file of a target that is not built in, relative to the repository. */
  readonly config?: string;
  readonly bugs: Symptoms;
}

export const affectedReleases: readonly AffectedRelease[] = [
  {
    target: 'etcd',
    release: oldEtcd,
    bugs: {
      'etcd-14370': { checkers: wrongData, nodes: 1, faults: crashes },
      'etcd-15220': { checkers: ['watch'], kinds: ['wrong-progress'] },
      'etcd-15271': { checkers: ['watch'], kinds: ['duplicate'] },
      'etcd-18089': { checkers: ['watch'], kinds: ['skipped'] },
    },
  },
  {
    target: 'etcd',
    release: builtEtcd('3.5.1'),
    bugs: {
      'etcd-13494': { checkers: outage, reason: 'assertion failed: tx closed' },
      'etcd-13505': { checkers: outage, reason: 'fatal error: fault|failed to unmarshal mvccpb.KeyValue' },
      'etcd-18810': {
        checkers: outage,
        reason: 'nil pointer dereference',
        faults: diskErrors,
        operation: 'defragment',
      },
      'etcd-15247': { checkers: ['lease'], kinds: ['expired-early'] },
    },
  },
  {
    target: 'etcd',
    release: builtEtcd('3.5.2'),
    bugs: {
      'etcd-14571': { reason: 'permission denied|invalid auth token|revision of auth store is old' },
      'etcd-14685': { checkers: wrongEtcdData, faults: crashes, operation: 'defragment' },
      'etcd-13766': { checkers: [...wrongEtcdData, 'lease'], faults: crashes, nodes: 3, entry: 'in "code ' },
    },
  },
  {
    target: 'etcd',
    release: builtEtcd('3.5.12'),
    bugs: {
      'etcd-17780': {
        checkers: ['watch', 'convergence'],
        kinds: ['revision-reused', 'unexpected', 'diverged'],
        faults: crashes,
        operation: 'compact',
      },
      // A skipped delete is etcd-18089, which this release has too.
      'etcd-17529': {
        checkers: ['watch'],
        kinds: ['skipped'],
        reason: 'never delivered the put',
        operation: 'compact',
      },
    },
  },
  {
    target: 'etcd',
    release: builtEtcd('3.5.21'),
    bugs: {
      'etcd-18055': { checkers: outage, reason: 'failed to open snapshot backend' },
      'etcd-20418': {
        checkers: ['linearizable'],
        effect: 'stale-read',
        faults: ['pause', 'stall', 'delay-connection', 'slow-connection'],
      },
      'etcd-20271': { checkers: wrongEtcdData, operation: 'defragment' },
      'etcd-18667': { checkers: ['convergence'], operation: 'compact' },
    },
  },
  {
    target: 'hraft',
    release: raftStore,
    config: 'dev/track-record/hashicorp-raft/ftest.config.ts',
    bugs: {
      'hashicorp-raft-696': { checkers: ['recovery'], operation: 'transfer' },
      'hashicorp-raft-697': { checkers: ['recovery', 'convergence'] },
      'hashicorp-raft-695': { checkers: ['linearizable', 'set', 'nodes'] },
    },
  },
  { target: 'nats', release: nats('2.10.22'), bugs: { 'nats-6888': { faults: crashes } } },
  {
    target: 'nats',
    release: nats('2.12.1'),
    bugs: {
      'nats-7545': { checkers: wrongData, faults: ['membership', 'remove'] },
      'nats-7567': { checkers: wrongData, faults: powerFailures },
    },
  },
  { target: 'postgres', release: postgres('12.3'), bugs: { 'postgres-serializable': {} } },
  {
    target: 'postgres',
    release: postgres('10.6'),
    bugs: { 'postgres-fsync': { checkers: wrongData, faults: diskErrors } },
  },
  {
    target: 'zookeeper',
    release: maven('zookeeper', '3.6.1'),
    bugs: { 'zookeeper-3911': { checkers: ['linearizable'], faults: crashes } },
  },
  { target: 'zookeeper', release: maven('zookeeper', '3.9.1'), bugs: { 'zookeeper-4643': { faults: crashes } } },
  {
    target: 'zookeeper',
    release: maven('zookeeper', '3.9.2'),
    bugs: {
      'zookeeper-4846': { checkers: outage, reason: 'Failed to fetch acls|ACL not available' },
      'zookeeper-2332': { checkers: outage, reason: 'Caused by: java.io.EOFException' },
    },
  },
  {
    target: 'zookeeper',
    release: maven('zookeeper', '3.9.3'),
    bugs: {
      'zookeeper-4882': { checkers: wrongData, faults: diskErrors },
      'zookeeper-4925': { checkers: wrongData, nodes: 5 },
    },
  },
];

/** The newest release of each target. It takes the place of the fixed ones, and is searched for false alarms. */
export const newestReleases: Readonly<Record<string, Release>> = {
  etcd: builtEtcd('3.7.5'),
  nats: nats('2.15.4'),
  zookeeper: maven('zookeeper', '3.10.0'),
};

/** The bugs of each cluster file in dev/track-record/clusters/. */
export const clusterFileBugs: Readonly<Record<string, Symptoms>> = {
  abhijeetgupta55: { 'abhijeetgupta55-overlapping-log': { checkers: outage, faults: crashes } },
  'bharath03-a': { 'bharath03-a-unsynced-rename': { checkers: wrongData, faults: powerFailures } },
  bootjp: { 'bootjp-restart': { checkers: outage } },
  'chinmaya-murthy001': { 'chinmaya-murthy001-no-snapshots': { checkers: ['durable', 'convergence'] } },
  fengye404: { 'fengye404-stalled-writes': { reason: 'the set-up failed, because no read returned' } },
  g1do: {
    'g1do-blocked-reads': { checkers: ['recovery'] },
    'g1do-erased-logs': { checkers: ['durable'] },
    'g1do-early-reads': { checkers: ['linearizable'], faults: crashes },
  },
  pyraft: { 'pyraft-empty-leader': { checkers: ['durable'] } },
  'raft-java': {
    'raft-java-forwarding': { reason: 'serviceInterface must not be set repeatedly' },
    'raft-java-unsynced-log': { checkers: ['durable'], faults: powerFailures },
  },
  'rawan-khalifa': { 'rawan-khalifa-early-ack': { checkers: ['durable'] } },
  rohityaduvxnshi: { 'rohityaduvxnshi-refused-reads': { checkers: ['recovery'] } },
  tushar2021s: { 'tushar2021s-early-reads': { checkers: ['linearizable'], faults: crashes } },
  uhaha: {
    'uhaha-unsynced-manifest': { checkers: outage, faults: powerFailures },
    'uhaha-wrong-term': { checkers: wrongData, faults: crashes },
  },
  zhanglei: { 'zhanglei-early-ack': { checkers: ['durable'] } },
};

/** The bugs that the search was developed on, besides the entries of the track record that have `tuning`. */
export const tunedServerBugs: readonly string[] = [
  'etcd-13766',
  'etcd-17780',
  'etcd-20271',
  'etcd-20418',
  'abhijeetgupta55-overlapping-log',
  'g1do-blocked-reads',
  'pyraft-empty-leader',
  'rohityaduvxnshi-refused-reads',
  'uhaha-unsynced-manifest',
  'uhaha-wrong-term',
];
