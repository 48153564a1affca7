/** Bugs from Kafka's history, and common bugs in similar systems. */

import { type PlantedBug, toBugs } from '../../shared/bugs.ts';
import type { DiskBugName } from '../../shared/disk-fault-handling.ts';
import type { BrokerConfig } from './config.ts';

const description = 'Vanlightly 2023';

const planted = [
  {
    name: 'acks-before-replication',
    summary: 'A leader commits records as soon as they are on its local disk.',
    source: `${description}, §2.5`,
  },
  {
    name: 'reads-uncommitted',
    summary: 'Consumers can read past the high watermark.',
    source: `${description}, §2.7`,
  },
  {
    name: 'truncates-to-high-watermark',
    summary: 'After a leader change, a follower truncates its log to its stale high watermark.',
    source: 'KIP-101',
  },
  {
    name: 'elects-any-replica',
    summary: 'The controller elects the first live replica, even if it is not in sync.',
    source: `${description}, §2.8`,
  },
  {
    name: 'joins-before-epoch-start',
    summary:
      "A follower joins the ISR on reaching a new leader's stale high watermark. Also fetches one record at a time.",
    source: `${description}, §6.5.3`,
    config: { recordsPerFetch: 1 },
  },
  {
    name: 'forgets-joining',
    summary:
      'A leader commits without the replicas that it has proposed for the ISR. Also fetches one record at a time.',
    source: `${description}, §6.5.2`,
    config: { recordsPerFetch: 1 },
  },
  {
    name: 'commits-below-min-isr',
    summary: 'A leader commits with an ISR below the minimum, although removed replicas can still be elected.',
    source: `${description}, §2.4.2`,
  },
  {
    name: 'forgets-sequences',
    summary: "A new leader does not recover the producers' sequence numbers from its log.",
    source: 'KIP-98',
  },
  {
    name: 'ignores-generation',
    summary: 'A consumer can commit offsets for partitions that have been reassigned.',
    source: 'KIP-447',
    workload: 'stream',
  },
  {
    name: 'reads-open-transactions',
    summary: 'Consumers can read the records of open and aborted transactions.',
    source: 'KIP-98',
    workload: 'stream',
  },
  {
    name: 'keeps-aborted-offsets',
    summary: 'An aborted transaction still commits its consumer offsets.',
    source: 'KIP-98',
    workload: 'stream',
  },
] as const satisfies readonly PlantedBug<BrokerConfig>[];

export type BugName = DiskBugName | (typeof planted)[number]['name'];

export const bugs = toBugs<BrokerConfig>(planted);
