/** A broker's replica of one partition: its log, in memory and on disk, and its high watermark. */
import type { Durable } from '../../../node-contract/node.ts';
import type { Outbox } from '../../../node-contract/outbox.ts';
import type { BrokerContext } from './broker-context.ts';
import { neverFlushed } from './config.ts';
import type { EpochEnd, FetchPosition, Record } from './messages.ts';

type Write = Parameters<Outbox['write']>[0];

export class Replica {
  readonly partition: number;
  readonly #out: Outbox;
  /** Whether records are synced before they are acknowledged or replicated. */
  readonly #isFlushed: boolean;
  readonly #records: Record[] = [];
  /** This broker knows that all records before this offset are committed. */
  highWatermark = 0;
  /** The epoch in which this broker leads or follows. */
  leaderEpoch = 0;
  /** Incremented on each truncation. While it is unchanged, the log is append-only. */
  revision = 0;

  constructor(partition: number, { config, out }: BrokerContext) {
    this.partition = partition;
    this.#out = out;
    this.#isFlushed = config.flushIntervalMessages !== neverFlushed;
  }

  restore({ logs }: Durable): void {
    for (const record of (logs.get(this.#name)?.entries ?? []) as readonly Record[]) this.#records.push(record);
  }

  get #name(): string {
    return `partition-${this.partition}`;
  }

  /** The offset of the next record. */
  get endOffset(): number {
    return this.#records.length;
  }

  at(offset: number): Record | undefined {
    // Out-of-bounds array reads are slow in JavaScript engines.
    return offset >= 0 && offset < this.#records.length ? this.#records[offset] : undefined;
  }

  /** Returns at most `count` records, starting at `offset`. */
  from(offset: number, count: number): readonly Record[] {
    return this.#records.slice(offset, offset + count);
  }

  append(records: readonly Record[]): void {
    for (const record of records) this.#records.push(record);
    this.#write({ type: 'append', log: this.#name, entries: records });
  }

  /** Removes the records from `offset` on. */
  truncate(offset: number): void {
    if (offset >= this.endOffset) return;
    this.#records.length = offset;
    this.highWatermark = Math.min(this.highWatermark, offset);
    this.revision++;
    this.#write({ type: 'truncate', log: this.#name, from: offset + 1 });
  }

  #write(write: Write): void {
    if (this.#isFlushed) this.#out.write(write);
    else this.#out.writeLazily(write);
  }

  /** The position that this replica reports in a fetch. */
  get position(): FetchPosition {
    const { partition, leaderEpoch, endOffset, highWatermark } = this;
    return { partition, leaderEpoch, offset: endOffset, lastEpoch: this.#epochBefore(endOffset), highWatermark };
  }

  /** Returns the epoch of the record before `offset`, or 0 if there is none. */
  #epochBefore(offset: number): number {
    return this.at(offset - 1)?.epoch ?? 0;
  }

  /** Returns the latest epoch up to `epoch` that has records, and its end offset. O(log records). */
  endOfEpoch(epoch: number): EpochEnd {
    let low = 0;
    let high = this.endOffset;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#records[middle] as Record).epoch <= epoch) low = middle + 1;
      else high = middle;
    }
    return { epoch: this.#epochBefore(low), endOffset: low };
  }
}
