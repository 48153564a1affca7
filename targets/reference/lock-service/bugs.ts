/** Common bugs in lock services. If a bug also disables a safeguard, its summary says so. */
import type { Bug } from '../../../node-contract/system.ts';
import type { LockServiceConfig } from './config.ts';

const chubby = 'Burrows 2006';

export const bugs: readonly Bug<LockServiceConfig>[] = [
  {
    name: 'sequencer-ignored',
    summary: 'The resource accepts every write, regardless of its sequencer.',
    source: `${chubby}, §2.4`,
    config: { bug: 'sequencer-ignored' },
  },
  {
    name: 'sequencer-by-master',
    summary: 'Each new master restarts sequencers at 1.',
    source: `${chubby}, §2.4 and §2.9`,
    config: { bug: 'sequencer-by-master' },
  },
  {
    name: 'impatient-master',
    summary: 'A new master expires sessions without waiting for the leases of the previous master.',
    source: `${chubby}, §2.9, step 3`,
    config: { bug: 'impatient-master' },
  },
  {
    name: 'unconfirmed-master',
    summary: 'A master answers KeepAlives and reads without confirming its leadership. Also disables check-quorum.',
    source: `${chubby}, §2.2 (master lease)`,
    workload: 'register',
    config: { reads: 'leader-state', checkQuorum: false },
  },
  {
    name: 'ignores-jeopardy',
    summary: 'A client keeps using its locks and cache after its lease has expired.',
    source: `${chubby}, §2.8`,
    config: { bug: 'ignores-jeopardy' },
  },
  {
    name: 'impatient-change',
    summary: 'A master modifies a file without waiting for clients to acknowledge the invalidation.',
    source: `${chubby}, §2.7`,
    workload: 'register',
    config: { bug: 'impatient-change' },
  },
  {
    name: 'cachable-while-changing',
    summary: 'Clients may cache a file while a write to it is pending.',
    source: `${chubby}, §2.7`,
    workload: 'register',
    config: { bug: 'cachable-while-changing' },
  },
  {
    name: 'caches-overtaken-read',
    summary: 'A client caches the result of a read even if the file was invalidated in the meantime.',
    source: `${chubby}, §2.7`,
    workload: 'register',
    config: { bug: 'caches-overtaken-read' },
  },
  {
    name: 'cache-outlives-master',
    summary: 'A client keeps its cache after a failover, although it may have missed invalidations.',
    source: `${chubby}, §2.9, step 5`,
    workload: 'register',
    config: { bug: 'cache-outlives-master' },
  },
];
