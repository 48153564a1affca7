import { systemOf } from '../../shared/disk-fault-handling.ts';
import { forService } from '../../shared/machines/index.ts';
import { logParameters } from '../../shared/replicated-log/tuning-parameters.ts';
import { raft } from '../raft/system.ts';
import { shardedServices } from '../two-phase-commit/sharded-services.ts';
import { bugs } from './bugs.ts';
import { correct } from './config.ts';
import { invariants } from './invariants.ts';
import { ShardedStore } from './sharded-kv.ts';

const offers = new Map((['register', 'txn', 'bank'] as const).map((name) => [name, shardedServices.get(name)!]));

const except = 'faults that lose or change what was synced to disk';

const { 'server-added': _, 'server-removed': __, ...raftCoveragePoints } = raft.coveragePoints ?? {};

export const shardedKv = systemOf(ShardedStore, {
  name: 'sharded-kv',
  summary: 'A sharded store on Raft groups, with live shard migration and cross-group transactions.',
  sources: [
    'Jim Gray, Leslie Lamport: Consensus on Transaction Commit (ACM TODS, 2006)',
    'James Corbett et al.: Spanner: Google’s Globally-Distributed Database (OSDI 2012)',
    'MIT 6.5840 Distributed Systems: Lab 5, Sharded Key/Value Service (2025)',
  ],
  services: [...offers.keys()],
  defaultWorkload: 'list-append',
  configure: (service) => correct(forService('sharded-kv', service, offers)),
  bugs,
  tuningParameters: [
    // The session limit is not tunable, because the nodes themselves need one session for each concurrent call.
    ...logParameters.filter(({ name }) => name !== 'sessions'),
    {
      name: 'shards',
      summary: 'number of shards',
      field: 'shards',
      default: 8,
      min: 1,
      max: 1000,
    },
    {
      name: 'groups',
      summary: 'number of Raft groups that store shards',
      field: 'groups',
      default: 3,
      min: 2,
      max: 20,
    },
    {
      name: 'move-every',
      summary: 'milliseconds between shard moves',
      field: 'moveEveryMs',
      default: 1000,
      min: 100,
      max: 1_000_000,
    },
  ],
  invariants,
  guarantees: [
    'linearizable',
    'list-append',
    'rw-register',
    'bank',
    'long-fork',
    'causal',
    'recovery',
    'invariants',
  ].map((property) => ({ property, under: 'all' as const, except })),
  countedCoveragePoints: { elections: 'election-won', conflicts: ['waited-for-lock'] },
  triggers: [
    ...(raft.triggers ?? []).filter(({ name }) => name !== 'commit'),
    {
      name: 'prepared',
      summary: "A node has applied a transaction's prepare entry, but not its decision.",
      condition: { during: 'inDoubt' },
    },
    {
      name: 'move',
      summary: 'A shard is installed in its new group, but not yet deleted from the old one.',
      condition: { coveragePoint: 'shard-moved' },
    },
  ],
  coveragePoints: {
    ...raftCoveragePoints,
    'shard-moved': 'A shard was installed in another group.',
    'shard-locked': "A shard's move was delayed because transactions held locks on it.",
    'shard-elsewhere': 'A request reached a group that did not own the shard or had frozen it.',
    'waited-for-lock': 'A transaction was queued for a lock.',
    'in-doubt': 'An in-doubt participant asked the coordinator for the decision.',
    'former-life-ended': 'A restarted node resolved a batch of transactions from an earlier incarnation.',
    'aborted-by-others': 'A transaction was aborted because a participant had already asked for its decision.',
    'commit-repeated': 'A coordinator resent a commit that some participants had not applied.',
  },
});
