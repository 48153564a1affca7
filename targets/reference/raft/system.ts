import { systemOf } from '../../shared/disk-fault-handling.ts';
import { replicatedGuarantees } from '../../shared/machines/guarantees.ts';
import { machineFor, machines } from '../../shared/machines/index.ts';
import { logParameters, snapshotTrigger } from '../../shared/replicated-log/tuning-parameters.ts';
import { bugs } from './bugs.ts';
import { correct } from './config.ts';
import { invariants } from './invariants.ts';
import type { ChangeServer } from './messages.ts';
import { Raft } from './raft.ts';

export const raft = systemOf(Raft, {
  name: 'raft',
  summary: 'Raft: a replicated log with snapshots, client sessions, and linearizable ReadIndex reads.',
  sources: [
    'Diego Ongaro: Consensus: Bridging Theory and Practice (Stanford University, 2014)',
    'Diego Ongaro, John Ousterhout: In Search of an Understandable Consensus Algorithm (USENIX ATC 2014)',
  ],
  services: [...machines.keys()],
  defaultWorkload: 'register',
  configure: (service) => correct(machineFor('raft', service)),
  bugs,
  toleratesDiskDamage: true,
  tuningParameters: [
    ...logParameters,
    {
      name: 'entries-per-message',
      summary: 'maximum entries per AppendEntries message',
      field: 'maxEntriesPerMessage',
      default: 64,
      min: 1,
      max: 100_000,
    },
    {
      name: 'batch-ms',
      summary: 'minimum milliseconds between batches of client requests',
      field: 'batchMs',
      default: 25,
      min: 0,
      max: 50,
    },
  ],
  invariants,
  servesMajority: { afterMs: 2000 },
  membership: {
    request: (change, server): ChangeServer => ({ type: `${change}-server`, server }),
    membersOf: ({ members }) => members,
  },
  guarantees: replicatedGuarantees,
  countedCoveragePoints: { elections: 'election-won', conflicts: ['log-truncated'] },
  triggers: [
    {
      name: 'election',
      summary: 'A node has just won an election, and may have notified some of the other nodes.',
      condition: { coveragePoint: 'election-won' },
    },
    {
      name: 'commit',
      summary: 'A leader has committed entries but has not yet announced it.',
      condition: { grows: 'commitIndex' },
      primary: true,
    },
    snapshotTrigger,
  ],
  coveragePoints: {
    'election-won': 'A candidate became leader (§3.4).',
    'split-vote': 'An election timed out without a winner, and the candidate campaigned again (§3.4).',
    'pre-vote-refused': 'A node refused a pre-vote because it had an active leader or the candidate was behind (§9.6).',
    'stepped-down-check-quorum': 'A leader stepped down because no majority responded (§6.2).',
    'backed-up': "A leader backed up in a follower's log to find the last matching entry (§3.5).",
    'log-truncated': "A follower removed entries that conflicted with the leader's (§3.5).",
    'snapshot-taken': 'A node replaced a prefix of its log with a snapshot (§5.1).',
    'snapshot-installed': "A follower installed the leader's snapshot (§5.3).",
    'read-index': 'A leader started a round of heartbeats to confirm reads (§6.4).',
    'server-removed': 'A leader removed a server from the cluster (§4.1).',
    'server-added': 'A leader added a server to the cluster (§4.1).',
    'request-retried': 'A node resent an unanswered request to the leader.',
    'command-deduplicated': 'A duplicate of an applied command was skipped (§6.3).',
    unavailable: 'A request was rejected without effect because no leader was known or a read timed out.',
  },
});
