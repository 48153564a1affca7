/**
 * A data node stores replicas of blocks. Records flow through the block's pipeline. Each node persists them before it
 * forwards them, and serves only records that all downstream nodes have. Every replica in the pipeline therefore has
 * every record that was read or acknowledged, and the replicas of a block are prefixes of one sequence.
 *
 * A replica is writable during only one incarnation of its node. After a restart or a seal it rejects packets, so the
 * pipeline can acknowledge nothing more, and the block is closed.
 */
import type { Json } from '../../../node-contract/message.ts';
import type { Durable } from '../../../node-contract/node.ts';
import type { Outbox } from '../../../node-contract/outbox.ts';
import type { ChunkStoreConfig } from './config.ts';
import type { ChunkStoreBody, FileRecord, Messages, Origin, Pipeline } from './messages.ts';

interface Replica {
  readonly block: number;
  readonly records: FileRecord[];
  /** Defined only while the replica is writable. */
  pipeline: Pipeline | undefined;
  /** The number of records that all downstream nodes have acknowledged, which readers may see. */
  visibleLength: number;
  /** False if a crash may have truncated the replica. */
  readonly isWhole: boolean;
}

/** A run of records in a block, starting at `offset`. */
export interface Extent {
  readonly block: number;
  readonly offset: number;
  readonly records: readonly FileRecord[];
}

/** A node that is waiting for the reply to an append. */
interface PendingAppend {
  readonly node: string;
  readonly origin: Origin;
  /** The record's index in the block. */
  readonly index: number;
}

/** The primary's state for a block that it is writing. */
interface Lease {
  readonly replica: Replica;
  pending: PendingAppend[];
  /** Ticks since the pipeline last made progress. */
  idleTicks: number;
}

/**
 * The prefix of a replica's names on disk. A log holds the records. A value with the same name exists even for an empty
 * replica, and says whether the replica is complete. It is false while the replica is being written.
 */
const prefix = 'block-';

export class DataNode {
  readonly #id: string;
  readonly #config: ChunkStoreConfig;
  readonly #out: Outbox<ChunkStoreBody>;
  readonly #nameNode: string;
  readonly #replicas = new Map<number, Replica>();
  readonly #leases = new Map<number, Lease>();
  #tick = 0;
  /** For invariants: the records most recently received from another node, and those most recently acknowledged. */
  received: Extent | undefined;
  acknowledged: Extent | undefined;

  constructor(id: string, config: ChunkStoreConfig, out: Outbox<ChunkStoreBody>, nameNode: string) {
    this.#id = id;
    this.#config = config;
    this.#out = out;
    this.#nameNode = nameNode;
  }

  restore({ values, logs }: Durable): void {
    const { flush, blockSize } = this.#config;
    for (const [name, isComplete] of values) {
      if (!name.startsWith(prefix)) continue;
      const block = Number(name.slice(prefix.length));
      const records = [...((logs.get(name)?.entries ?? []) as readonly Json[] as readonly FileRecord[])];
      const isWhole = flush === 'hsync' || isComplete === true || records.length >= blockSize;
      this.#replicas.set(block, { block, records, pipeline: undefined, visibleLength: 0, isWhole });
    }
  }

  #create(block: number, pipeline: Pipeline | undefined): Replica {
    const replica: Replica = { block, records: [], pipeline, visibleLength: 0, isWhole: true };
    this.#replicas.set(block, replica);
    this.#saveIsComplete(block, false);
    return replica;
  }

  /** Persists the replica's completeness flag. This also syncs earlier lazy writes. */
  #saveIsComplete(block: number, isComplete: boolean): void {
    this.#out.write({ type: 'put', key: `${prefix}${block}`, value: isComplete });
  }

  /** Appends the records that the replica is missing. `records` starts at `offset`. */
  #receive(replica: Replica, offset: number, records: readonly FileRecord[]): void {
    const { block, records: known } = replica;
    this.received = { block, offset: known.length, records: records.slice(known.length - offset) };
    if (this.received.records.length > 0) this.#write(replica, this.received.records);
  }

  #write(replica: Replica, records: readonly FileRecord[]): void {
    for (const record of records) replica.records.push(record);
    const entry = { type: 'append', log: `${prefix}${replica.block}`, entries: records } as const;
    // A full block is about to be closed, so it is always synced.
    const isLazy = this.#config.flush === 'hflush' && replica.records.length < this.#config.blockSize;
    if (isLazy) this.#out.writeLazily(entry);
    else this.#out.write(entry);
  }

  // The primary.

  onAppend(src: string, { block, pipeline, record }: Messages['append-record']): void {
    const { client, id } = record;
    const origin: Origin = { client, id };
    if (!this.#replicas.has(block)) {
      this.#leases.set(block, { replica: this.#create(block, pipeline), pending: [], idleTicks: 0 });
    }
    const lease = this.#leases.get(block);
    if (lease === undefined) {
      this.#out.send(src, { type: 'refused', block, origin });
      return;
    }
    const { replica, pending } = lease;
    const known = replica.records.findIndex((each) => each.id === id && each.client === client);
    const index = known >= 0 ? known : replica.records.length;
    // If the block is full, the append is refused only once the name node has closed it and can allocate another.
    pending.push({ node: src, origin, index });
    if (known >= 0) this.#replyToAcknowledged(lease);
    else if (index < this.#config.blockSize) {
      this.#write(replica, [record]);
      if (this.#config.bug === 'acks-before-pipeline') {
        this.acknowledged = { block, offset: index, records: [record] };
        this.#out.send(src, { type: 'appended', origin });
      }
      this.#forward(replica, index);
    }
  }

  /** Forwards the records from `offset` on. The last node acknowledges instead, to itself if it is the only one. */
  #forward({ block, pipeline = [], records }: Replica, offset: number): void {
    const position = pipeline.indexOf(this.#id);
    const next = pipeline[position + 1];
    if (next === undefined) {
      this.#out.send(pipeline[Math.max(0, position - 1)] as string, { type: 'ack', block, length: records.length });
    } else this.#out.send(next, { type: 'packet', block, pipeline, offset, records: records.slice(offset) });
  }

  #replyToAcknowledged(lease: Lease): void {
    const { visibleLength } = lease.replica;
    const waiting: PendingAppend[] = [];
    for (const append of lease.pending) {
      if (append.index < visibleLength) this.#out.send(append.node, { type: 'appended', origin: append.origin });
      else waiting.push(append);
    }
    lease.pending = waiting;
  }

  // The pipeline.

  onPacket({ block, pipeline, offset, records }: Messages['packet']): void {
    const replica = this.#replicas.get(block) ?? (offset === 0 ? this.#create(block, pipeline) : undefined);
    if (replica?.pipeline === undefined || offset > replica.records.length) return;
    this.#receive(replica, offset, records);
    if (pipeline.at(-1) === this.#id) replica.visibleLength = replica.records.length;
    this.#forward(replica, offset);
  }

  onAck(ack: Messages['ack']): void {
    const { block, length } = ack;
    const replica = this.#replicas.get(block);
    if (replica?.pipeline === undefined) return;
    const { visibleLength, records } = replica;
    const hasAdvanced = length > visibleLength;
    if (hasAdvanced) replica.visibleLength = length;
    const lease = this.#leases.get(block);
    if (lease === undefined) {
      const position = replica.pipeline.indexOf(this.#id);
      this.#out.send(replica.pipeline[position - 1] as string, ack);
    }
    if (lease === undefined || !hasAdvanced) return;
    this.acknowledged = { block, offset: visibleLength, records: records.slice(visibleLength, length) };
    lease.idleTicks = 0;
    this.#replyToAcknowledged(lease);
    if (length >= this.#config.blockSize) this.#out.send(this.#nameNode, { type: 'full', block });
  }

  /** Makes the replica read-only, and refuses its pending appends. */
  onClosed({ block }: Pick<Messages['closed'], 'block'>): void {
    const replica = this.#replicas.get(block);
    if (replica !== undefined) replica.pipeline = undefined;
    for (const { node, origin } of this.#leases.get(block)?.pending ?? []) {
      this.#out.send(node, { type: 'refused', block, origin });
    }
    this.#leases.delete(block);
  }

  onSeal(src: string, { block }: Messages['seal']): void {
    const replica = this.#replicas.get(block) ?? this.#create(block, undefined);
    if (this.#config.bug !== 'writes-after-seal') this.onClosed({ block });
    const { records, isWhole } = replica;
    this.#saveIsComplete(block, isWhole);
    this.#out.send(src, { type: 'sealed', block, length: records.length, isWhole });
  }

  // Readers.

  onRead(src: string, { blocks: wanted, reading }: Messages['read-blocks']): void {
    const blocks: Messages['content']['blocks'][number][] = [];
    for (const [block, length] of wanted) {
      const records = this.#readableRecords(block, length);
      if (records !== undefined) blocks.push([block, records]);
    }
    if (blocks.length > 0) this.#out.send(src, { type: 'content', reading, blocks });
  }

  #readableRecords(block: number, length: number | null): readonly FileRecord[] | undefined {
    const { bug } = this.#config;
    const replica = this.#replicas.get(block);
    // Without a replica here, no record of an open block can have been acknowledged.
    if (replica === undefined) return length === null ? [] : undefined;
    const { records, pipeline, visibleLength } = replica;
    if (length !== null) {
      return records.length >= length || bug === 'counts-short-replicas' ? records.slice(0, length) : undefined;
    }
    // After a seal or a restart, this node does not know how much the other replicas have.
    if (pipeline === undefined) return undefined;
    return records.slice(0, bug === 'shows-unacknowledged' ? records.length : visibleLength);
  }

  // Block reports and re-replication.

  report(): void {
    const replicas = [...this.#replicas.values()].map(({ block, records }) => [block, records.length] as const);
    this.#out.send(this.#nameNode, { type: 'report', replicas });
  }

  onReplicate({ block, length, to }: Messages['replicate']): void {
    const records = this.#replicas.get(block)?.records ?? [];
    if (records.length >= length) this.#out.send(to, { type: 'copy', block, records: records.slice(0, length) });
  }

  onCopy({ block, records }: Messages['copy']): void {
    this.onClosed({ block });
    const replica = this.#replicas.get(block) ?? this.#create(block, undefined);
    this.#receive(replica, 0, records);
    this.#saveIsComplete(block, true);
    this.#out.send(this.#nameNode, { type: 'copied', block, length: records.length });
  }

  onTick(): void {
    const { blockSize, reportTicks, stalledTicks } = this.#config;
    this.#out.send(this.#nameNode, { type: 'heartbeat', leases: [...this.#leases.keys()] });
    if (++this.#tick % reportTicks === 0) this.report();
    for (const [block, lease] of this.#leases) {
      const { replica } = lease;
      if (replica.visibleLength >= blockSize) this.#out.send(this.#nameNode, { type: 'full', block });
      else if (replica.visibleLength < replica.records.length) {
        lease.idleTicks++;
        if (lease.idleTicks > stalledTicks) {
          this.#out.cover('pipeline-stalled');
          this.#out.send(this.#nameNode, { type: 'stalled', block });
        } else if (lease.idleTicks > 1) this.#forward(replica, replica.visibleLength);
      }
    }
  }
}
