/** Common bugs in GFS-style stores. If a bug also tunes a parameter, its summary says so. */
import type { Bug } from '../../../node-contract/system.ts';
import type { ChunkStoreConfig } from './config.ts';

const gfs = 'Ghemawat et al. 2003 (The Google File System)';
const append = 'HDFS-265 (append, hflush, and read)';

export const bugs: readonly Bug<ChunkStoreConfig>[] = [
  {
    name: 'acks-before-pipeline',
    summary: 'The primary acknowledges a record before the rest of the pipeline has it.',
    source: gfs,
    config: { bug: 'acks-before-pipeline' },
  },
  {
    name: 'shows-unacknowledged',
    summary: 'A replica serves records that its downstream nodes have not acknowledged.',
    source: append,
    config: { bug: 'shows-unacknowledged' },
  },
  {
    name: 'writes-after-seal',
    summary: "A replica keeps accepting records after the primary's lease has expired.",
    source: gfs,
    config: { bug: 'writes-after-seal' },
  },
  {
    name: 'appends-blindly',
    summary: 'A client retries an append without checking whether the record is already in the file.',
    source: gfs,
    config: { bug: 'appends-blindly' },
  },
  {
    name: 'counts-short-replicas',
    summary: 'A replica that is missing the end of a block counts as complete and serves reads.',
    source: gfs,
    config: { bug: 'counts-short-replicas' },
  },
  {
    name: 'compacts-first',
    summary: 'The name node compacts its log before the checkpoint is durable. Also checkpoints every 2 edits.',
    source: gfs,
    config: { bug: 'compacts-first', editsPerCheckpoint: 2 },
  },
  {
    name: 'answers-before-log',
    summary: 'The name node hands out a block before the allocation is durable.',
    source: gfs,
    config: { bug: 'answers-before-log' },
  },
];
