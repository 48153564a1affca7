/** Common bugs in primary-backup replication. */

import { type PlantedBug, toBugs } from '../../shared/bugs.ts';
import type { DiskBugName } from '../../shared/disk-fault-handling.ts';
import type { PrimaryBackupConfig } from './config.ts';

const pacificA = 'Lin et al. 2008 (PacificA)';
const lab = 'MIT 6.824, 2013, lab 2 (primary/backup service)';

const planted = [
  {
    name: 'stale-primary',
    summary: 'A primary serves reads without confirming with its backups that it is still primary.',
    source: lab,
    config: { bug: null, readMode: 'leader-state' },
  },
  {
    name: 'takes-over-unasked',
    summary: 'A backup that loses contact with the primary takes over without the view service.',
    source: lab,
  },
  {
    name: 'drops-silent-first',
    summary: 'A primary stops waiting for a silent backup before it is removed from the view.',
    source: pacificA,
  },
  {
    name: 'joins-early',
    summary: 'A node joins the view as a backup before it has caught up.',
    source: lab,
  },
  {
    name: 'majority-is-enough',
    summary: 'A write is acknowledged by only a majority of the view, although any backup may take over.',
    source: pacificA,
  },
  {
    name: 'follows-deposed',
    summary: 'A backup keeps accepting writes from a deposed primary.',
    source: lab,
  },
  {
    name: 'old-view',
    summary: 'A node takes over based on its own, possibly outdated, copy of the view.',
    source: pacificA,
  },
  {
    name: 'forgets-view',
    summary: 'The view service does not persist views or promises.',
    source: 'Lamport 2001 (Paxos Made Simple)',
  },
  {
    name: 'keeps-tail',
    summary: 'A node that follows a new primary keeps log entries that the primary does not have.',
    source: pacificA,
  },
  {
    name: 'ack-before-sync',
    summary: 'Writes are acknowledged before they are durable.',
    source: pacificA,
  },
  {
    name: 'duplicate-apply',
    summary: 'A retried write is applied again, for example after a failover.',
    source: lab,
  },
] as const satisfies readonly PlantedBug<PrimaryBackupConfig>[];

export type BugName = DiskBugName | (typeof planted)[number]['name'];

export const bugs = toBugs<PrimaryBackupConfig>(planted);
