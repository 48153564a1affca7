/**
 * Classic Multi-Paxos bugs. If another safeguard would mask a bug, or the bug would rarely matter, its configuration
 * also disables that safeguard or tunes a parameter, as noted in its summary.
 */

import { type PlantedBug, toBugs } from '../../shared/bugs.ts';
import type { DiskBugName } from '../../shared/disk-fault-handling.ts';
import type { PaxosConfig } from './config.ts';

const simple = 'Lamport 2001 (Paxos Made Simple)';
const live = 'Chandra, Griesemer, and Redstone 2007 (Paxos Made Live)';
const moderate = 'van Renesse and Altinbuken 2015 (Paxos Made Moderately Complex)';

/** Makes every timeout start phase 1, and makes nodes time out almost simultaneously. */
const contested = { leaderStickiness: false, leaderTimeoutMaxMs: 160 };

const planted = [
  {
    name: 'forgets-promise',
    summary:
      'Promises are not persisted. After a restart, a node may accept a lower ballot or reuse its own. Also makes ballots contested and disables check-quorum.',
    source: `${simple}, §2.5; ${live}, §5.1`,
    config: { checkQuorum: false, ...contested },
  },
  {
    name: 'ignores-accepted-value',
    summary: 'A new leader ignores the values that acceptors report and proposes its own.',
    source: `${simple}, §2.2 (P2c)`,
  },
  {
    name: 'highest-by-arrival',
    summary:
      'A new leader adopts the last reported value instead of the highest-ballot one. Also makes ballots contested.',
    source: `${simple}, §2.2 (phase 2a)`,
    config: contested,
  },
  {
    name: 'accepts-below-promise',
    summary: 'An acceptor accepts proposals below the ballot that it promised.',
    source: `${simple}, §2.2 (P1a)`,
  },
  {
    name: 'reused-ballot',
    summary: 'Ballots omit the node ID, so two proposers can use the same one. Also makes ballots contested.',
    source: `${simple}, §2.5; ${moderate}, §2.2`,
    config: contested,
  },
  {
    name: 'minority-quorum',
    summary: 'Both phases treat half of the nodes as a quorum instead of a majority.',
    source: `${simple}, §2.2`,
  },
  {
    name: 'learns-from-one',
    summary: 'A leader treats a value as chosen after a single acceptance.',
    source: `${simple}, §2.3`,
  },
  {
    name: 'gap-skipped',
    summary: 'Leaders and learners skip empty slots instead of filling them with no-ops.',
    source: `${simple}, §3; ${moderate}, §2.1`,
  },
  {
    name: 'stale-lease-read',
    summary: 'The leader serves reads under a wall-clock lease that ignores clock drift. Also disables check-quorum.',
    source: `${live}, §5.2`,
    config: { bug: null, readMode: 'lease', checkQuorum: false },
  },
  {
    name: 'quorum-read-without-confirm',
    summary: 'A leader serves reads from local state without confirming its ballot. Also disables check-quorum.',
    source: `${live}, §5.2; ${moderate}, §4`,
    config: { bug: null, readMode: 'leader-state', checkQuorum: false },
  },
] as const satisfies readonly PlantedBug<PaxosConfig>[];

export type BugName = DiskBugName | (typeof planted)[number]['name'];

export const bugs = toBugs<PaxosConfig>(planted);
