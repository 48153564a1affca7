/**
 * The safety properties from Vanlightly's correctness argument for Kafka replication, plus producer idempotence. A step
 * that changes no high watermark or leader costs one comparison per partition.
 */

import type { Invariant } from '../../../node-contract/system.ts';
import { monitorNode } from '../../shared/monitor.ts';
import type { BrokerDescription } from './log-broker.ts';
import type { Record } from './messages.ts';
import type { Replica } from './replica.ts';

type Descriptions = readonly (BrokerDescription | undefined)[];

/** Compares by identity first, which almost always suffices. A record restored from disk may be a copy. */
const isSameRecord = (a: Record | undefined, b: Record): boolean =>
  a === b || (a !== undefined && a.epoch === b.epoch && a.producer === b.producer && a.sequence === b.sequence);

const formatRecord = (record: Record | undefined): string =>
  record === undefined ? 'nothing' : `record ${record.sequence} of producer ${record.producer} (epoch ${record.epoch})`;

interface Seen {
  readonly replica: Replica;
  highWatermark: number;
}

interface Commit {
  readonly record: Record;
  /** The leader epoch in which a broker first considered the record committed. */
  readonly inEpoch: number;
}

/** Tracks every record that any broker has considered committed, and each replica's last observed high watermark. */
class Committed {
  readonly commits: Commit[][] = [];
  readonly #seen: Seen[][] = [];

  /** Calls `check` for each record that the broker newly considers committed. Stops at the first violation. */
  observe(
    changed: number,
    node: BrokerDescription,
    check: (record: Record, offset: number, replica: Replica, first: Record | undefined) => string | undefined,
  ): string | undefined {
    this.#seen[changed] ??= [];
    const seen = this.#seen[changed] as Seen[];
    for (const replica of node.replicas) {
      if (replica === undefined) continue;
      const { partition, highWatermark, leaderEpoch: inEpoch } = replica;
      if (seen[partition]?.replica !== replica) seen[partition] = { replica, highWatermark: 0 };
      const last = seen[partition] as Seen;
      if (last.highWatermark === highWatermark) continue;
      this.commits[partition] ??= [];
      const commits = this.commits[partition] as Commit[];
      const from = last.highWatermark;
      last.highWatermark = highWatermark;
      for (let offset = from; offset < highWatermark; offset++) {
        const record = replica.at(offset) as Record;
        const first = commits[offset]?.record;
        if (first === undefined) commits.push({ record, inEpoch });
        const reason = check(record, offset, replica, first);
        if (reason !== undefined) return reason;
      }
    }
    return undefined;
  }
}

/**
 * Describes the first record from offset `from` on that was committed before `epoch` but is missing from the replica.
 */
function describeMissing(
  commits: readonly Commit[] = [],
  from: number,
  replica: Replica,
  epoch: number,
): string | undefined {
  for (let offset = from; offset < commits.length; offset++) {
    const found = replica.at(offset);
    const { record, inEpoch } = commits[offset] as Commit;
    if (inEpoch < epoch && !isSameRecord(found, record))
      return `has ${formatRecord(found)} at offset ${offset} of partition ${replica.partition}, but ${formatRecord(record)} was committed there in epoch ${inEpoch}`;
  }
  return undefined;
}

const description = 'Vanlightly 2023';

export const invariants: readonly Invariant<BrokerDescription>[] = [
  {
    name: 'log-matching',
    violationTitle: 'Replicas diverged',
    summary: 'No two brokers commit different records at the same offset of a partition.',
    source: `${description}, §6.6`,
    monitor(nodeIds) {
      const committed = new Committed();
      return monitorNode((node, changed) => {
        return committed.observe(changed, node, (record, offset, { partition }, first) =>
          first === undefined || isSameRecord(first, record)
            ? undefined
            : `${nodeIds[changed]} committed ${formatRecord(record)} at offset ${offset} of partition ${partition}, but ${formatRecord(first)} was already committed there`,
        );
      });
    },
  },
  {
    name: 'leader-completeness',
    violationTitle: 'Committed record lost',
    summary: "A partition's leader has every record that was committed in earlier epochs.",
    source: `${description}, §2.4`,
    monitor(nodeIds) {
      const committed = new Committed();
      const lastEpochLed = nodeIds.map((): number[] => []);

      /** Checks the leaders of later epochs, which may already exist when a leader commits a record. */
      const checkLaterLeaders = (descriptions: Descriptions, { partition, leaderEpoch }: Replica, offset: number) => {
        for (let i = 0; i < descriptions.length; i++) {
          const replica = descriptions[i]?.leads(partition) ? descriptions[i]?.replicas[partition] : undefined;
          if (replica === undefined || replica.leaderEpoch <= leaderEpoch) continue;
          const reason = describeMissing(committed.commits[partition], offset, replica, replica.leaderEpoch);
          if (reason !== undefined) return `${nodeIds[i]}, the leader of epoch ${replica.leaderEpoch}, ${reason}`;
        }
        return undefined;
      };

      return monitorNode((node, changed, descriptions) => {
        const led = lastEpochLed[changed] as number[];
        for (const replica of node.replicas) {
          if (replica === undefined || led[replica.partition] === replica.leaderEpoch) continue;
          if (!node.leads(replica.partition)) continue;
          led[replica.partition] = replica.leaderEpoch;
          const reason = describeMissing(committed.commits[replica.partition], 0, replica, replica.leaderEpoch);
          if (reason !== undefined) return `${nodeIds[changed]}, the leader of epoch ${replica.leaderEpoch}, ${reason}`;
        }
        return committed.observe(changed, node, (_, offset, replica, first) =>
          first === undefined ? checkLaterLeaders(descriptions, replica, offset) : undefined,
        );
      });
    },
  },
  {
    name: 'candidate-completeness',
    violationTitle: 'Committed record at risk',
    summary: 'Every running broker that is eligible to lead a partition has all of its committed records.',
    source: `${description}, §6.5`,
    /** Checks the running members of the ISR and ELR, according to the newest metadata on any node. */
    monitor(nodeIds) {
      const committed = new Committed();
      let version = 0;

      function checkCandidates(descriptions: Descriptions, latest: BrokerDescription, partition: number, from: number) {
        const { isr, elr } = latest.metadata.partition(partition);
        for (let i = 0; i < descriptions.length; i++) {
          const id = nodeIds[i] as string;
          const replica = descriptions[i]?.replicas[partition];
          if (replica === undefined || !(isr.includes(id) || elr.includes(id))) continue;
          const reason = describeMissing(committed.commits[partition], from, replica, Number.POSITIVE_INFINITY);
          if (reason !== undefined) return `${id}, which is eligible to lead, ${reason}`;
        }
        return undefined;
      }

      return monitorNode((node, changed, descriptions) => {
        if (node.metadata.version > version) {
          version = node.metadata.version;
          for (let partition = 0; partition < node.metadata.partitions.length; partition++) {
            const reason = checkCandidates(descriptions, node, partition, 0);
            if (reason !== undefined) return reason;
          }
        }
        return committed.observe(changed, node, (_, offset, { partition }, first) => {
          const latest = descriptions.find((each) => each?.metadata.version === version);
          if (first !== undefined || latest === undefined) return undefined;
          return checkCandidates(descriptions, latest, partition, offset);
        });
      });
    },
  },
  {
    name: 'exactly-once',
    violationTitle: 'Record duplicated or skipped',
    summary: "A producer's committed records have consecutive sequence numbers from 0, in log order.",
    source: 'KIP-98',
    monitor() {
      const committed = new Committed();
      /** The last sequence number for each partition and producer. */
      const sequences: Map<string, number>[] = [];
      return monitorNode((node, changed) => {
        return committed.observe(changed, node, ({ producer, sequence }, offset, { partition }, first) => {
          if (first !== undefined) return undefined;
          sequences[partition] ??= new Map();
          const lastSequences = sequences[partition] as Map<string, number>;
          const next = (lastSequences.get(producer) ?? -1) + 1;
          lastSequences.set(producer, sequence);
          return sequence === next
            ? undefined
            : `record ${sequence} of producer ${producer} was committed at offset ${offset} of partition ${partition}, but record ${next} was expected`;
        });
      });
    },
  },
];
