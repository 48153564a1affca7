import { systemOf } from '../../shared/disk-fault-handling.ts';
import { bugs } from './bugs.ts';
import { ChunkStore } from './chunk-store.ts';
import { correct } from './config.ts';
import { guaranteesWith } from './guarantees.ts';
import { invariants } from './invariants.ts';

export const chunkStore = systemOf(ChunkStore, {
  name: 'chunk-store',
  summary: 'GFS and HDFS: append-only files in replicated blocks, with write pipelines and a name node.',
  sources: [
    'Sanjay Ghemawat, Howard Gobioff, Shun-Tak Leung: The Google File System (SOSP 2003)',
    'HDFS-265: revisit append (design of append, hflush, and read)',
  ],
  services: ['file'],
  defaultWorkload: 'file',
  configure: () => correct,
  bugs,
  options: [
    {
      name: 'flush',
      values: ['hsync', 'hflush'],
      summary: 'Whether the pipeline acknowledges a record once it is on disk or once it is in memory.',
      field: 'flush',
    },
  ],
  tuningParameters: [
    {
      name: 'replication',
      summary: 'replicas per block',
      field: 'replication',
      default: correct.replication,
      min: 1,
      max: 99,
    },
    {
      name: 'block-size',
      summary: 'records per block',
      field: 'blockSize',
      default: correct.blockSize,
      min: 1,
      max: 10_000,
    },
    {
      name: 'checkpoint-every',
      summary: 'edits between name node checkpoints',
      field: 'editsPerCheckpoint',
      default: correct.editsPerCheckpoint,
      min: 1,
      max: 100_000,
    },
  ],
  invariants,
  guarantees: guaranteesWith({}),
  guaranteesWith,
  triggers: [
    {
      name: 'checkpoint',
      summary: 'The name node has started a checkpoint, and may or may not have compacted its log.',
      condition: { coveragePoint: 'checkpoint' },
    },
  ],
  coveragePoints: {
    'lease-lapsed': "The lease of a block's primary expired at the name node.",
    'pipeline-stalled': 'A primary abandoned a block because its pipeline did not respond.',
    'block-recovered': 'The name node closed a partial block at the length of the replicas that it could reach.',
    're-replicated': 'The name node ordered a copy of an under-replicated block.',
    checkpoint: 'The name node wrote a checkpoint.',
    'append-found': 'A client got no reply to an append, but found its record in the file.',
    unavailable: 'A request timed out and was rejected without effect.',
  },
});
