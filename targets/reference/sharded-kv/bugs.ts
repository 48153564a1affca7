/** Common bugs in shard migration and cross-group transactions. */

import { type PlantedBug, toBugs } from '../../shared/bugs.ts';
import type { DiskBugName } from '../../shared/disk-fault-handling.ts';
import type { ShardedConfig } from './config.ts';

const lab = 'MIT 6.5840, lab on sharded key/value services';
const commitment = 'Gray, Lamport 2006 (two-phase commit)';
const book = 'Bernstein, Hadzilacos, Goodman 1987 (two-phase locking)';

const planted = [
  {
    name: 'no-owner-check',
    summary:
      'Shard ownership is not checked when an entry is applied, although the shard may have moved. Also moves a shard every 200 ms.',
    source: lab,
    config: { moveEveryMs: 200 },
  },
  {
    name: 'reads-frozen-shard',
    summary: 'A group keeps serving reads from a shard that it has given away. Also moves a shard every 200 ms.',
    source: lab,
    config: { moveEveryMs: 200 },
  },
  {
    name: 'moves-locked-shard',
    summary:
      'A shard moves while it has prepared transactions, so their writes are lost. Also moves a shard every 200 ms.',
    source: lab,
    config: { moveEveryMs: 200 },
  },
  {
    name: 'installs-again',
    summary: 'A duplicate install of a shard overwrites newer writes. Also moves a shard every 200 ms.',
    source: lab,
    config: { moveEveryMs: 200 },
  },
  {
    name: 'decision-not-in-log',
    summary: 'A transaction commits once all groups have voted, without logging the decision.',
    source: commitment,
  },
  {
    name: 'aborts-in-doubt',
    summary: 'An in-doubt participant aborts on a timeout instead of asking the coordinator.',
    source: commitment,
  },
  {
    name: 'no-read-locks',
    summary: 'Cross-group transactions do not take read locks.',
    source: book,
  },
  {
    name: 'reads-past-locks',
    summary: 'Single-group reads do not wait for prepared transactions, which may already be committed.',
    source: book,
  },
] as const satisfies readonly PlantedBug<ShardedConfig>[];

export type BugName = DiskBugName | (typeof planted)[number]['name'];

export const bugs = toBugs<ShardedConfig>(planted);
