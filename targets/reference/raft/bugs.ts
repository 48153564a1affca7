/**
 * Classic Raft bugs. If another safeguard would mask a bug, or the bug would rarely matter, its configuration also
 * disables that safeguard or tunes a parameter, as noted in its summary.
 */

import { type PlantedBug, toBugs } from '../../shared/bugs.ts';
import type { DiskBugName } from '../../shared/disk-fault-handling.ts';
import type { RaftConfig } from './config.ts';

const thesis = 'Ongaro 2014';

/** Makes every timeout start an election, and makes nodes time out almost simultaneously. */
const contested = { preVote: false, leaderStickiness: false, electionTimeoutMaxMs: 160 };

const planted = [
  {
    name: 'stale-read',
    summary:
      'A leader serves reads from local state without confirming its leadership. Also disables check-quorum and batching.',
    source: `${thesis}, §6.4`,
    config: { bug: null, readMode: 'leader-state', checkQuorum: false, batchMs: 0 },
  },
  {
    name: 'no-log-check',
    summary: 'Nodes vote for candidates whose logs are out of date.',
    source: `${thesis}, §3.6.1`,
  },
  {
    name: 'commit-old-term',
    summary:
      'A leader commits entries from earlier terms by counting replicas (Figure 8 of the paper). Also disables the no-op and check-quorum, sends one entry per heartbeat, and makes elections contested.',
    source: `${thesis}, §3.6.2 and figure 3.7`,
    config: { noOp: false, maxEntriesPerMessage: 1, sendsAtOnce: false, checkQuorum: false, ...contested },
  },
  {
    name: 'forgets-vote',
    summary: 'The term and vote are not persisted, so a restarted node can vote twice in a term.',
    source: `${thesis}, §3.8`,
  },
  {
    name: 'ack-before-sync',
    summary: 'Entries are acknowledged before they are durable.',
    source: `${thesis}, §3.8 and §10.2.1`,
  },
  {
    name: 'split-vote-double',
    summary: 'A node votes for more than one candidate in a term. Also makes elections contested.',
    source: `${thesis}, §3.4`,
    config: contested,
  },
  {
    name: 'no-truncate',
    summary: 'A follower keeps conflicting entries and acknowledges them as if they matched.',
    source: `${thesis}, §3.5 (figure 3.1, AppendEntries, step 3)`,
  },
  {
    name: 'snapshot-loses-tail',
    summary:
      'Taking or installing a snapshot also discards the entries after it. Also takes a snapshot every 10 entries.',
    source: `${thesis}, §5.1 and figure 5.3`,
    config: { snapshotThreshold: 10 },
  },
  {
    name: 'read-index-before-noop',
    summary: 'A new leader serves reads before it has committed an entry of its own term.',
    source: `${thesis}, §6.4, step 1`,
  },
  {
    name: 'duplicate-apply',
    summary: 'A retried command is applied each time it appears in the log.',
    source: `${thesis}, §6.3`,
  },
  {
    name: 'lease-read-with-clock-skew',
    summary: 'The leader serves reads under a wall-clock lease that ignores clock skew. Also disables check-quorum.',
    source: `${thesis}, §6.4.1`,
    config: { bug: null, readMode: 'lease', checkQuorum: false },
  },
  {
    name: 'reads-from-followers',
    summary: 'Every node serves reads from its local state.',
    source: `${thesis}, §6.4`,
    config: { bug: null, readMode: 'any-state' },
  },
  {
    name: 'minority-quorum',
    summary: 'A leader commits entries that only half of the nodes have, instead of a majority.',
    source: `${thesis}, §3.5`,
  },
  {
    name: 'commit-beyond-match',
    summary: "A follower commits entries that it has not matched against the leader's log.",
    source: `${thesis}, §3.5 (figure 3.1, AppendEntries, step 5)`,
  },
  {
    name: 'truncate-without-conflict',
    summary: 'A follower truncates its log on every AppendEntries, even a stale one or a heartbeat.',
    source: `${thesis}, §3.5 (figure 3.1, AppendEntries, step 3)`,
  },
  {
    name: 'change-before-noop',
    summary:
      'A leader changes membership before it has committed an entry of its own term. Also sends entries only with heartbeats.',
    source: 'Ongaro 2014, §4.1, as corrected on raft-dev in 2015',
    nemesis: ['membership', 'partition'],
    config: { sendsAtOnce: false },
  },
  {
    name: 'overlapping-changes',
    summary: 'A leader starts a membership change before the previous one is committed.',
    source: `${thesis}, §4.1`,
    nemesis: ['membership', 'partition', 'kill'],
  },
  {
    name: 'snapshot-forgets-members',
    summary:
      'Snapshots omit the membership, so removed nodes become members again. Also takes a snapshot every 10 entries.',
    source: `${thesis}, §5`,
    nemesis: ['membership', 'partition', 'kill'],
    config: { snapshotThreshold: 10 },
  },
] as const satisfies readonly PlantedBug<RaftConfig>[];

export type BugName = DiskBugName | (typeof planted)[number]['name'];

export const bugs = toBugs<RaftConfig>(planted);
