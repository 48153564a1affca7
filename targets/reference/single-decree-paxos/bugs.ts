/** Classic single-decree Paxos bugs. Each cites the rule in Paxos Made Simple that it breaks. */

import { type PlantedBug, toBugs } from '../../shared/bugs.ts';
import type { DiskBugName } from '../../shared/disk-fault-handling.ts';
import type { SingleDecreeConfig } from './config.ts';

const simple = 'Lamport 2001 (Paxos Made Simple)';

const planted = [
  {
    name: 'forgets-promise',
    summary: 'Promises are not persisted. After a restart, a node may accept a lower ballot or reuse its own.',
    source: `${simple}, §2.2 and §2.5`,
  },
  {
    name: 'forgets-acceptance',
    summary: 'Acceptances are not persisted, so a restarted acceptor reports none.',
    source: `${simple}, §2.2 and §2.5`,
  },
  {
    name: 'forgets-ballot',
    summary: 'A proposer does not persist its ballot, so it may reuse it after a restart.',
    source: `${simple}, §2.5`,
  },
  {
    name: 'replies-before-sync',
    summary: 'An acceptor sends its response before making it durable.',
    source: `${simple}, §2.5`,
  },
  {
    name: 'ignores-accepted-value',
    summary: 'A proposer ignores the values that acceptors report and proposes its own.',
    source: `${simple}, §2.2 (P2c)`,
  },
  {
    name: 'highest-by-arrival',
    summary: 'A proposer adopts the last reported value instead of the highest-ballot one.',
    source: `${simple}, §2.2 (phase 2a)`,
  },
  {
    name: 'accepts-below-promise',
    summary: 'An acceptor accepts proposals below the ballot that it promised.',
    source: `${simple}, §2.2 (P1a)`,
  },
  {
    name: 'reused-ballot',
    summary: 'Ballots omit the node ID, so two proposers can use the same one.',
    source: `${simple}, §2.5`,
  },
  {
    name: 'minority-quorum',
    summary: 'Both phases treat half of the nodes as a quorum instead of a majority.',
    source: `${simple}, §2.2`,
  },
  {
    name: 'skips-phase-1',
    summary: 'A proposer that is preempted in phase 2 retries in a higher ballot without phase 1.',
    source: `${simple}, §2.2 (P2c)`,
  },
  {
    name: 'learns-from-one',
    summary: 'A proposer treats its value as chosen after a single acceptance.',
    source: `${simple}, §2.3`,
  },
  {
    name: 'learns-from-report',
    summary: 'A proposer treats a value reported in phase 1 as chosen, without running phase 2.',
    source: `${simple}, §2.3`,
  },
  {
    name: 'learns-alone',
    summary: 'A node that knows of no decision reports that there is none, without asking a quorum.',
    source: `${simple}, §2.3`,
  },
] as const satisfies readonly PlantedBug<SingleDecreeConfig>[];

export type BugName = DiskBugName | (typeof planted)[number]['name'];

export const bugs = toBugs<SingleDecreeConfig>(planted);
