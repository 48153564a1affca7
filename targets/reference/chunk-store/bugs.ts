/** Common bugs in GFS-style stores. If a bug also tunes a parameter, its summary says so. */

import { type PlantedBug, toBugs } from '../../shared/bugs.ts';
import type { DiskBugName } from '../../shared/disk-fault-handling.ts';
import type { ChunkStoreConfig } from './config.ts';

const gfs = 'Ghemawat et al. 2003 (The Google File System)';
const append = 'HDFS-265 (append, hflush, and read)';

const planted = [
  {
    name: 'acks-before-pipeline',
    summary: 'The primary acknowledges a record before the rest of the pipeline has it.',
    source: gfs,
  },
  {
    name: 'shows-unacknowledged',
    summary: 'A replica serves records that its downstream nodes have not acknowledged.',
    source: append,
  },
  {
    name: 'writes-after-seal',
    summary: "A replica keeps accepting records after the primary's lease has expired.",
    source: gfs,
  },
  {
    name: 'appends-blindly',
    summary: 'A client retries an append without checking whether the record is already in the file.',
    source: gfs,
  },
  {
    name: 'counts-short-replicas',
    summary: 'A replica that is missing the end of a block counts as complete and serves reads.',
    source: gfs,
  },
  {
    name: 'compacts-first',
    summary: 'The name node compacts its log before the checkpoint is durable. Also checkpoints every 2 edits.',
    source: gfs,
    config: { editsPerCheckpoint: 2 },
  },
  {
    name: 'answers-before-log',
    summary: 'The name node hands out a block before the allocation is durable.',
    source: gfs,
  },
] as const satisfies readonly PlantedBug<ChunkStoreConfig>[];

export type BugName = DiskBugName | (typeof planted)[number]['name'];

export const bugs = toBugs<ChunkStoreConfig>(planted);
