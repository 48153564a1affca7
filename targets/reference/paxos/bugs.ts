/**
 * Classic Multi-Paxos bugs. If another safeguard would mask a bug, or the bug would rarely matter, its configuration
 * also disables that safeguard or tunes a parameter, as noted in its summary.
 */
import type { Bug } from '../../../node-contract/system.ts';
import type { PaxosConfig } from './config.ts';

const simple = 'Lamport 2001 (Paxos Made Simple)';
const live = 'Chandra, Griesemer, and Redstone 2007 (Paxos Made Live)';
const moderate = 'van Renesse and Altinbuken 2015 (Paxos Made Moderately Complex)';

/** Makes every timeout start phase 1, and makes nodes time out almost simultaneously. */
const contested = { leaderStickiness: false, leaderTimeoutMaxMs: 160 };

export const bugs: readonly Bug<PaxosConfig>[] = [
  {
    name: 'forgets-promise',
    summary:
      'Promises are not persisted. After a restart, a node may accept a lower ballot or reuse its own. Also makes ballots contested and disables check-quorum.',
    source: `${simple}, §2.5; ${live}, §5.1`,
    config: { bug: 'forgets-promise', checkQuorum: false, ...contested },
  },
  {
    name: 'ignores-accepted-value',
    summary: 'A new leader ignores the values that acceptors report and proposes its own.',
    source: `${simple}, §2.2 (P2c)`,
    config: { bug: 'ignores-accepted-value' },
  },
  {
    name: 'highest-by-arrival',
    summary:
      'A new leader adopts the last reported value instead of the highest-ballot one. Also makes ballots contested.',
    source: `${simple}, §2.2 (phase 2a)`,
    config: { bug: 'highest-by-arrival', ...contested },
  },
  {
    name: 'accepts-below-promise',
    summary: 'An acceptor accepts proposals below the ballot that it promised.',
    source: `${simple}, §2.2 (P1a)`,
    config: { bug: 'accepts-below-promise' },
  },
  {
    name: 'reused-ballot',
    summary: 'Ballots omit the node ID, so two proposers can use the same one. Also makes ballots contested.',
    source: `${simple}, §2.5; ${moderate}, §2.2`,
    config: { bug: 'reused-ballot', ...contested },
  },
  {
    name: 'minority-quorum',
    summary: 'Both phases treat half of the nodes as a quorum instead of a majority.',
    source: `${simple}, §2.2`,
    config: { bug: 'minority-quorum' },
  },
  {
    name: 'learns-from-one',
    summary: 'A leader treats a value as chosen after a single acceptance.',
    source: `${simple}, §2.3`,
    config: { bug: 'learns-from-one' },
  },
  {
    name: 'gap-skipped',
    summary: 'Leaders and learners skip empty slots instead of filling them with no-ops.',
    source: `${simple}, §3; ${moderate}, §2.1`,
    config: { bug: 'gap-skipped' },
  },
  {
    name: 'stale-lease-read',
    summary: 'The leader serves reads under a wall-clock lease that ignores clock drift. Also disables check-quorum.',
    source: `${live}, §5.2`,
    config: { reads: 'lease', checkQuorum: false },
  },
  {
    name: 'quorum-read-without-confirm',
    summary: 'A leader serves reads from local state without confirming its ballot. Also disables check-quorum.',
    source: `${live}, §5.2; ${moderate}, §4`,
    config: { reads: 'leader-state', checkQuorum: false },
  },
];
