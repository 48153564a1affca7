/**
 * The leader of a partition for one epoch. It appends the producers' records, tracks its followers, advances the high
 * watermark, and proposes ISR changes to the controller.
 */

import type { BrokerContext } from './broker-context.ts';
import { Coordinator } from './coordinator.ts';
import type { Fetched, FetchPosition, Messages, Polled, Record } from './messages.ts';
import type { AlterPartition, PartitionState } from './metadata.ts';
import { PartitionTransactions } from './partition-transactions.ts';
import type { Replica } from './replica.ts';

interface Follower {
  /** All records before this offset are on the follower's disk. */
  offset: number;
  /** The incarnation that reported `offset`. */
  brokerEpoch: number;
  /** The last tick at which the follower had reached `leaderEnd`. */
  caughtUpTick: number;
  /** The leader's end offset at the follower's previous fetch. */
  leaderEnd: number;
}

/** A produce request that is waiting for its record to commit. */
interface Waiting {
  readonly offset: number;
  readonly broker: string;
  readonly request: Messages['produce'];
}

/** The maximum number of records in a reply, per key for a consumer and per partition for a group member. */
const polledMax = 16;

export class PartitionLeader {
  readonly #context: BrokerContext;
  readonly #replica: Replica;
  /** The tick at which this epoch began. */
  readonly #startTick: number;
  /** The end offset when this epoch began. All records that earlier leaders committed precede it. */
  readonly #epochStart: number;
  /** All records before this offset are on the local disk. */
  #flushed: number;
  readonly #followers = new Map<string, Follower>();
  /** The replicas proposed for the ISR. The controller may already have added them. */
  readonly #joining = new Set<string>();
  #partitionEpoch = 0;
  /** Each producer's last record. */
  readonly #producers = new Map<string, { readonly sequence: number; readonly offset: number }>();
  #waiting: Waiting[] = [];
  readonly #transactions = new PartitionTransactions();
  /** Defined only for the last partition, and only if there is a consumer group. */
  readonly coordinator: Coordinator | undefined;

  constructor(context: BrokerContext, replica: Replica) {
    this.#context = context;
    this.#replica = replica;
    this.#startTick = context.tick;
    this.#epochStart = replica.endOffset;
    this.#flushed = replica.endOffset;
    // Rebuild the producer state, because a retried record may have been appended in an earlier epoch.
    for (let offset = 0; offset < replica.endOffset; offset++) this.#indexRecord(replica.at(offset) as Record, offset);
    if (context.config.bug === 'forgets-sequences') this.#producers.clear();
    if (replica.partition === context.config.partitions) this.coordinator = new Coordinator(context, replica, this);
  }

  #indexRecord(record: Record, offset: number): void {
    this.#producers.set(record.producer, { sequence: record.sequence, offset });
    this.#transactions.add(record, offset);
  }

  get #state(): PartitionState {
    return this.#context.metadata.partition(this.#replica.partition);
  }

  /** Handles new metadata. A new partition epoch means that earlier proposals were either applied or rejected. */
  onMetadata(): void {
    const { partitionEpoch } = this.#state;
    if (partitionEpoch !== this.#partitionEpoch) this.#joining.clear();
    this.#partitionEpoch = partitionEpoch;
    this.#advanceHighWatermark();
  }

  // Producers and consumers.

  /** Appends a record. Rejected requests get no reply, so the producer retries, possibly at another broker. */
  onProduce(broker: string, request: Messages['produce']): void {
    const { producer, sequence, transaction } = request.record;
    const last = this.#producers.get(producer);
    // As in Kafka, transactions require idempotence.
    const isIdempotent =
      this.#context.config.enableIdempotence === 'true' || transaction !== null || this.coordinator !== undefined;
    if (isIdempotent && last !== undefined && sequence <= last.sequence) {
      this.#context.out.cover('record-deduplicated');
      // The producer has already received the replies for older sequence numbers.
      if (sequence === last.sequence) this.#acknowledgeOnceCommitted({ offset: last.offset, broker, request });
      return;
    }
    const isNext = last === undefined ? sequence === 0 : sequence === last.sequence + 1;
    if (isIdempotent && !isNext && this.#context.config.bug !== 'forgets-sequences') return;
    // A record after the marker would start a hanging transaction and block consumers forever (KIP-890).
    if (transaction === 'open' && this.#transactions.endOf(producer) !== undefined) return;
    if (!this.#acksBeforeReplication && !this.#hasEnoughInSync()) {
      this.#context.out.cover('not-enough-replicas');
      return;
    }
    this.#acknowledgeOnceCommitted({ offset: this.#append(request.record), broker, request });
  }

  /** Whether the log contains a record from `producer`. */
  hasProducer(producer: string): boolean {
    return this.#producers.has(producer);
  }

  /** Whether to acknowledge before replication. The coordinator's records always wait for the ISR. */
  get #acksBeforeReplication(): boolean {
    return this.#context.config.acks === '1' && this.coordinator === undefined;
  }

  #append(fields: Omit<Record, 'epoch'>): number {
    const { partition, leaderEpoch, endOffset: offset } = this.#replica;
    const { producer, sequence, key, value, transaction } = fields;
    const record: Record = { epoch: leaderEpoch, producer, sequence, key, value, transaction };
    this.#replica.append([record]);
    this.#indexRecord(record, offset);
    this.#context.out.send(this.#context.id, { type: 'flushed', partition, leaderEpoch, offset: offset + 1 });
    return offset;
  }

  #acknowledgeOnceCommitted(waiting: Waiting): void {
    if (this.#acksBeforeReplication || waiting.offset < this.#replica.highWatermark) this.#acknowledge(waiting);
    else this.#waiting.push(waiting);
  }

  #acknowledge({ offset, broker, request: { client, id } }: Waiting): void {
    const result = this.coordinator?.resultAt(offset) ?? null;
    this.#context.out.send(broker, { type: 'produce-reply', client, id, offset, result });
  }

  /** Appends a marker once, and confirms it only when it is committed. The coordinator retries until then. */
  onMark(coordinator: string, { partition, transaction, commits }: Messages['mark']): void {
    const end = this.#transactions.endOf(transaction);
    if (end === undefined) {
      const sequence = (this.#producers.get(transaction)?.sequence ?? -1) + 1;
      const kind = commits ? 'commit' : 'abort';
      this.#append({ producer: transaction, sequence, key: '', value: null, transaction: kind });
    } else if (end.offset < this.#replica.highWatermark)
      this.#context.out.send(coordinator, { type: 'mark-reply', partition, transaction });
  }

  /** The end of the readable log: the high watermark, or the start of the first undecided transaction. */
  get #readableEnd(): number {
    const { highWatermark, endOffset } = this.#replica;
    const { bug } = this.#context.config;
    if (bug === 'reads-uncommitted') return endOffset;
    return bug === 'reads-open-transactions' ? highWatermark : this.#transactions.lastStableOffset(highWatermark);
  }

  get hasOpenTransactions(): boolean {
    const { highWatermark } = this.#replica;
    return this.#transactions.lastStableOffset(highWatermark) < highWatermark;
  }

  #isVisible(record: Record): boolean {
    if (this.#context.config.bug === 'reads-open-transactions') return record.key !== '';
    return this.#transactions.isVisible(record);
  }

  onConsume(broker: string, { client, id, partition, offsets }: Messages['consume']): void {
    const end = this.#readableEnd;
    const msgs: { [key: string]: Polled[string] } = {};
    for (const key in offsets) {
      const polled: Polled[string][number][] = [];
      for (let offset = offsets[key] as number; offset < end && polled.length < polledMax; offset++) {
        const record = this.#replica.at(offset) as Record;
        if (record.key === key && this.#isVisible(record)) polled.push([offset, record.value]);
      }
      if (polled.length > 0) msgs[key] = polled;
    }
    this.#context.out.send(broker, { type: 'consume-reply', client, id, partition, msgs });
  }

  onProcess(broker: string, { id, partition, offset }: Messages['process']): void {
    const end = this.#readableEnd;
    const records: (readonly [number, string, Record['value']])[] = [];
    let next = offset;
    for (; next < end && records.length < polledMax; next++) {
      const record = this.#replica.at(next) as Record;
      if (this.#isVisible(record)) records.push([next, record.key, record.value]);
    }
    this.#context.out.send(broker, { type: 'process-reply', id, partition, records, next });
  }

  // Replication.

  /** Records that the local log is durable up to `offset`. */
  onFlushed(offset: number): void {
    this.#flushed = Math.max(this.#flushed, offset);
    this.#advanceHighWatermark();
  }

  /** Records a follower's position. Returns true if the follower has just qualified for the ISR. */
  onFetch(from: string, position: FetchPosition, brokerEpoch: number): boolean {
    if (position.leaderEpoch !== this.#replica.leaderEpoch || this.#divergence(position) !== null) return false;
    const { offset } = position;
    const { endOffset } = this.#replica;
    const before = this.#followers.get(from);
    const joins = !this.#joining.has(from) && this.#mayJoin(from, offset, brokerEpoch);
    if (joins) this.#joining.add(from);
    // Under load a follower never reaches the end, so it only has to reach the end as of its previous fetch.
    const hasCaughtUp = joins || offset >= (before?.leaderEnd ?? endOffset);
    const caughtUpTick = hasCaughtUp ? this.#context.tick : (before?.caughtUpTick ?? this.#startTick);
    this.#followers.set(from, { offset, brokerEpoch, caughtUpTick, leaderEnd: endOffset });
    this.#advanceHighWatermark();
    return joins;
  }

  /**
   * Whether a follower may join the ISR. It could be elected next, so it needs every committed record. A new leader's
   * high watermark may be stale, so the follower must also have reached the start of the epoch (§6.5.3).
   */
  #mayJoin(from: string, offset: number, brokerEpoch: number): boolean {
    if (this.#state.isr.includes(from) || offset < this.#replica.highWatermark) return false;
    if (offset < this.#epochStart && this.#context.config.bug !== 'joins-before-epoch-start') return false;
    const { epoch, isFenced } = this.#context.metadata.broker(from);
    return epoch === brokerEpoch && !isFenced;
  }

  /** Returns this partition's part of a fetch reply, or undefined if there is nothing to send yet. */
  fetchResult(position: FetchPosition, isDue: boolean): Fetched | undefined {
    const { partition, leaderEpoch, endOffset, highWatermark } = this.#replica;
    if (position.leaderEpoch !== leaderEpoch) return undefined;
    const diverging = this.#divergence(position);
    if (diverging !== null) return { partition, records: [], highWatermark, diverging };
    const hasUpdate = position.offset < endOffset || (isDue && position.highWatermark < highWatermark);
    if (!hasUpdate) return undefined;
    const records = this.#replica.from(position.offset, this.#context.config.recordsPerFetch);
    return { partition, records, highWatermark, diverging };
  }

  /**
   * Returns the point up to which the logs may agree, or null if the follower's last record is in this log. It compares
   * epochs, because the follower's high watermark may lag behind the records that it has acknowledged (KIP-101).
   */
  #divergence({ offset, lastEpoch }: FetchPosition): Fetched['diverging'] {
    const end = this.#replica.endOfEpoch(lastEpoch);
    return end.epoch === lastEpoch && end.endOffset >= offset ? null : end;
  }

  #hasEnoughInSync(): boolean {
    return this.#state.isr.length >= this.#context.metadata.minIsr(this.#state);
  }

  /**
   * Commits the records that the whole ISR has, since any of its members may lead next. Joining replicas count too,
   * because the controller may already have added them (§6.5.2). Nothing commits while the ISR is below the minimum,
   * because the replicas that left are still eligible to lead (KIP-966).
   */
  #advanceHighWatermark(): void {
    const { bug } = this.#context.config;
    if (!this.#hasEnoughInSync() && bug !== 'commits-below-min-isr') return;
    let committed = this.#flushed;
    if (bug !== 'acks-before-replication') {
      const counted = bug === 'forgets-joining' ? this.#state.isr : [...this.#state.isr, ...this.#joining];
      for (const id of counted) {
        if (id !== this.#context.id) committed = Math.min(committed, this.#followers.get(id)?.offset ?? 0);
      }
    }
    if (committed <= this.#replica.highWatermark) return;
    this.#replica.highWatermark = committed;
    const waiting = this.#waiting;
    this.#waiting = waiting.filter(({ offset }) => offset >= committed);
    for (const each of waiting) if (each.offset < committed) this.#acknowledge(each);
  }

  /** Returns an ISR proposal if the ISR should change, or if an earlier proposal to extend it is still pending. */
  proposal(): AlterPartition | undefined {
    const { replicas, isr, partitionEpoch, leaderEpoch } = this.#state;
    const isKeepingUp = (id: string): boolean =>
      id === this.#context.id ||
      this.#context.tick - (this.#followers.get(id)?.caughtUpTick ?? this.#startTick) <= this.#context.config.lagTicks;
    const inSync = replicas.filter((id) => (isr.includes(id) || this.#joining.has(id)) && isKeepingUp(id));
    if (this.#joining.size === 0 && inSync.length === isr.length) return undefined;
    const epochOf = (id: string): number =>
      this.#followers.get(id)?.brokerEpoch ?? this.#context.metadata.broker(id).epoch;
    return {
      type: 'alter-partition',
      partition: this.#replica.partition,
      leaderEpoch,
      partitionEpoch,
      isr: inSync.map((id) => [id, epochOf(id)]),
    };
  }
}
