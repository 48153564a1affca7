/**
 * The cluster metadata: broker liveness, and each partition's leader and ISR. As in KRaft, it is a state machine that
 * Raft replicates to every broker.
 *
 * A replica can be elected without data loss if it has every committed record. That holds for the ISR. It also holds
 * for replicas that left while the ISR was below `min.insync.replicas`, because nothing has been committed since
 * (KIP-966).
 */
import type { Json } from '../../../node-contract/message.ts';
import type { Reply, Request, StateMachine } from '../../shared/machines/machine.ts';
import { type BrokerConfig, neverFlushed } from './config.ts';

/** A broker's registration. Each incarnation has a higher epoch than the last. */
export type Broker = { readonly epoch: number; readonly isFenced: boolean };

export type PartitionState = {
  readonly replicas: readonly string[];
  readonly leader: string | null;
  /** Incremented on each election. */
  readonly leaderEpoch: number;
  /** Incremented on each change. */
  readonly partitionEpoch: number;
  readonly isr: readonly string[];
  /** Eligible leader replicas, which are outside the ISR but have every committed record. */
  readonly elr: readonly string[];
  readonly lastLeader: string | null;
};

/** Fences or unfences the incarnation `epoch` of a broker. */
export type ChangeBroker = {
  readonly type: 'change-broker';
  readonly broker: string;
  readonly epoch: number;
  readonly isFenced: boolean;
};

/** A leader's proposal for a new ISR, with the broker epoch of each member (KIP-903). */
export type AlterPartition = {
  readonly type: 'alter-partition';
  readonly partition: number;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly isr: readonly (readonly [broker: string, epoch: number])[];
};

export class Metadata {
  readonly #config: BrokerConfig;
  #brokers: Map<string, Broker>;
  partitions: PartitionState[];
  /** Incremented on each change to the metadata. */
  version = 0;

  constructor(nodeIds: readonly string[], config: BrokerConfig) {
    this.#config = config;
    this.#brokers = new Map(nodeIds.map((id) => [id, { epoch: 0, isFenced: true }]));
    const size = config.partitions + (config.coordinates ? 1 : 0);
    this.partitions = Array.from({ length: size }, (_, partition) => {
      const order = nodeIds.map((_, i) => nodeIds[(partition + i) % nodeIds.length] as string);
      const replicas = order.slice(0, config.replicationFactor);
      // All logs are empty, so every replica is in sync.
      return { replicas, leader: null, leaderEpoch: 0, partitionEpoch: 0, isr: replicas, elr: [], lastLeader: null };
    });
  }

  broker(id: string): Broker {
    return this.#brokers.get(id) as Broker;
  }

  partition(partition: number): PartitionState {
    return this.partitions[partition] as PartitionState;
  }

  minIsr({ replicas }: PartitionState): number {
    return Math.min(Number(this.#config.minInsyncReplicas), replicas.length);
  }

  changeBroker({ broker: id, epoch, isFenced }: ChangeBroker): void {
    const known = this.broker(id);
    if (epoch < known.epoch || (epoch === known.epoch && isFenced === known.isFenced)) return;
    this.#brokers.set(id, { epoch, isFenced });
    // A restarted broker has lost its unsynced records. A broker's first registration removes it from nothing.
    const hasLostRecords = epoch > known.epoch && this.#config.flushIntervalMessages === neverFlushed;
    const left =
      known.epoch === 0
        ? this.partitions
        : this.partitions.map((each) => this.#withoutBroker(each, id, hasLostRecords));
    this.partitions = left.map((partition) => this.#withLeader(partition));
    this.version++;
  }

  alterPartition({ partition, leaderEpoch, partitionEpoch, isr }: AlterPartition): void {
    const state = this.partition(partition);
    if (leaderEpoch !== state.leaderEpoch || partitionEpoch !== state.partitionEpoch) return;
    const isEligible = ([id, epoch]: readonly [string, number]): boolean =>
      !this.broker(id).isFenced && this.broker(id).epoch === epoch;
    if (!isr.every(isEligible)) return;
    this.partitions[partition] = this.#withIsr(
      state,
      isr.map(([id]) => id),
    );
    this.version++;
  }

  #withoutBroker(partition: PartitionState, id: string, hasLostRecords: boolean): PartitionState {
    const { isr, elr, leader } = partition;
    if (!isr.includes(id) && !elr.includes(id) && leader !== id) return partition;
    const left = this.#withIsr(
      { ...partition, leader: leader === id ? null : leader },
      isr.filter((other) => other !== id),
    );
    return hasLostRecords ? { ...left, elr: left.elr.filter((other) => other !== id) } : left;
  }

  /** Sets the ISR. While it is below the minimum, the replicas that leave it stay eligible. */
  #withIsr(partition: PartitionState, isr: readonly string[]): PartitionState {
    const before = new Set([...partition.elr, ...partition.isr]);
    const elr = isr.length < this.minIsr(partition) ? [...before].filter((id) => !isr.includes(id)) : [];
    return { ...partition, isr, elr, partitionEpoch: partition.partitionEpoch + 1 };
  }

  /**
   * Elects a leader if there is none. As in Kafka, it prefers the ISR, then the ELR, then the last leader if both are
   * empty.
   */
  #withLeader(partition: PartitionState): PartitionState {
    const { replicas, leader, isr, elr, lastLeader } = partition;
    if (leader !== null) return partition;
    const isAlive = (id: string): boolean => !this.broker(id).isFenced;
    const hasNoCandidate = isr.length === 0 && elr.length === 0;
    const clean = isr.find(isAlive) ?? elr.find(isAlive);
    const elected =
      this.#config.bug === 'elects-any-replica'
        ? replicas.find(isAlive)
        : (clean ??
          (hasNoCandidate && lastLeader !== null && isAlive(lastLeader) ? lastLeader : undefined) ??
          (this.#config.uncleanLeaderElection === 'true' ? replicas.find(isAlive) : undefined));
    if (elected === undefined) return partition;
    const next = { ...partition, leader: elected, lastLeader: elected, leaderEpoch: partition.leaderEpoch + 1 };
    if (isr.includes(elected)) return { ...next, partitionEpoch: partition.partitionEpoch + 1 };
    // After an unclean election, the new leader's log is authoritative, so no other replica is eligible.
    return this.#withIsr(elected === clean ? next : { ...next, isr: [], elr: [] }, [elected]);
  }

  snapshot(): Json {
    return { brokers: [...this.#brokers], partitions: [...this.partitions], version: this.version };
  }

  restore(snapshot: Json): void {
    const state = snapshot as {
      readonly brokers: readonly (readonly [string, Broker])[];
      readonly partitions: readonly PartitionState[];
      readonly version: number;
    };
    this.#brokers = new Map(state.brokers);
    this.partitions = [...state.partitions];
    this.version = state.version;
  }
}

const done: Reply = { type: 'done' };

/** Adapts `metadata` as a Raft state machine. It is updated in place, so that the broker can read it directly. */
export const metadataMachine = (metadata: Metadata): StateMachine<Metadata> => ({
  name: 'metadata',
  init: () => metadata,
  classify: () => 'command',
  apply(_, command: Request) {
    if (command.type === 'change-broker') metadata.changeBroker(command as unknown as ChangeBroker);
    else metadata.alterPartition(command as unknown as AlterPartition);
    return done;
  },
  query: () => done,
  snapshot: () => metadata.snapshot(),
  restore(snapshot) {
    metadata.restore(snapshot);
    return metadata;
  },
});
