/** Classic bugs in Dynamo-style stores. Each loses acknowledged writes or prevents replicas from converging. */

import { type PlantedBug, toBugs } from '../../shared/bugs.ts';
import type { DiskBugName } from '../../shared/disk-fault-handling.ts';
import type { DynamoConfig } from './config.ts';

const dynamo = 'DeCandia et al. 2007 (Dynamo)';
const dotted = 'Preguiça et al. 2010 (dotted version vectors)';

const planted = [
  {
    name: 'entry-per-server',
    summary:
      'Clocks are plain version vectors with one entry per server. A write overwrites a concurrent one through the same server.',
    source: dotted,
  },
  {
    name: 'reused-dots',
    summary: 'A node reuses its write counters when it gets back a key that it handed off. Also sets n=1.',
    source: 'riak_kv, issue 679 (reused actor ids)',
    config: { replicas: 1 },
  },
  {
    name: 'sends-new-version-only',
    summary: 'A coordinator replicates the new version without its siblings. Also sets r=1.',
    source: dotted,
    config: { readQuorum: 1 },
  },
  {
    name: 'context-beyond-values',
    summary: "A read returns the first replica's values with the merged context of all replicas.",
    source: `${dynamo}, §4.4`,
  },
  {
    name: 'replaces-on-repair',
    summary: "Read repair overwrites a replica's versions instead of merging with them.",
    source: `${dynamo}, §4.5`,
  },
  {
    name: 'drops-hints-early',
    summary: 'A fallback node deletes a hinted key before the handoff is acknowledged. Also sets n=1.',
    source: `${dynamo}, §4.6`,
    config: { replicas: 1 },
  },
  {
    name: 'leaves-keys-behind',
    summary: 'A node deletes the keys that it no longer owns without handing them off. Also sets n=1.',
    source: `${dynamo}, §4.9`,
    nemesis: ['membership'],
    config: { replicas: 1 },
  },
  {
    name: 'deletes-what-came-since',
    summary: 'After a handoff, a node also deletes writes that arrived during it. Also sets n=1.',
    source: `${dynamo}, §4.9`,
    nemesis: ['partition', 'slow-disk'],
    config: { replicas: 1 },
  },
  {
    name: 'sends-before-sync',
    summary:
      'A node sends and acknowledges writes before they are durable. After a crash it can reuse the dot of a lost write.',
    source: `${dynamo}, §4.6`,
  },
  {
    name: 'trees-without-siblings',
    summary: 'Merkle trees hash only one version per key, so they miss absent siblings. Also sets r=1.',
    source: `${dynamo}, §4.7`,
    config: { readQuorum: 1 },
  },
] as const satisfies readonly PlantedBug<DynamoConfig>[];

export type BugName = DiskBugName | (typeof planted)[number]['name'];

export const bugs = toBugs<DynamoConfig>(planted);
