/** Common bugs in lock services. If a bug also disables a safeguard, its summary says so. */

import { type PlantedBug, toBugs } from '../../shared/bugs.ts';
import type { DiskBugName } from '../../shared/disk-fault-handling.ts';
import type { LockServiceConfig } from './config.ts';

const chubby = 'Burrows 2006';

const planted = [
  {
    name: 'sequencer-ignored',
    summary: 'The resource accepts every write, regardless of its sequencer.',
    source: `${chubby}, §2.4`,
  },
  {
    name: 'sequencer-by-master',
    summary: 'Each new master restarts sequencers at 1.',
    source: `${chubby}, §2.4 and §2.9`,
  },
  {
    name: 'impatient-master',
    summary: 'A new master expires sessions without waiting for the leases of the previous master.',
    source: `${chubby}, §2.9, step 3`,
  },
  {
    name: 'unconfirmed-master',
    summary: 'A master answers KeepAlives and reads without confirming its leadership. Also disables check-quorum.',
    source: `${chubby}, §2.2 (master lease)`,
    workload: 'register',
    config: { bug: null, readMode: 'leader-state', checkQuorum: false },
  },
  {
    name: 'ignores-jeopardy',
    summary: 'A client keeps using its locks and cache after its lease has expired.',
    source: `${chubby}, §2.8`,
  },
  {
    name: 'impatient-change',
    summary: 'A master modifies a file without waiting for clients to acknowledge the invalidation.',
    source: `${chubby}, §2.7`,
    workload: 'register',
  },
  {
    name: 'cachable-while-changing',
    summary: 'Clients may cache a file while a write to it is pending.',
    source: `${chubby}, §2.7`,
    workload: 'register',
  },
  {
    name: 'caches-overtaken-read',
    summary: 'A client caches the result of a read even if the file was invalidated in the meantime.',
    source: `${chubby}, §2.7`,
    workload: 'register',
  },
  {
    name: 'cache-outlives-master',
    summary: 'A client keeps its cache after a failover, although it may have missed invalidations.',
    source: `${chubby}, §2.9, step 5`,
    workload: 'register',
  },
] as const satisfies readonly PlantedBug<LockServiceConfig>[];

export type BugName = DiskBugName | (typeof planted)[number]['name'];

export const bugs = toBugs<LockServiceConfig>(planted);
