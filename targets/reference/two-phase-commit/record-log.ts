/**
 * A durable log that is periodically replaced by a checkpoint. A checkpoint's cost is proportional to the remembered
 * state, so the interval between checkpoints grows with that state to keep the amortized cost per record constant.
 */
import type { Json } from '../../../node-contract/message.ts';
import type { Durable } from '../../../node-contract/node.ts';
import type { Outbox } from '../../../node-contract/outbox.ts';
import type { TuningParameter } from '../../../node-contract/system.ts';

const logName = 'log';
const checkpointKey = 'checkpoint';

export const checkpointParameter: TuningParameter = {
  name: 'checkpoint-every',
  summary: 'minimum log records between checkpoints; grows with the number of remembered transactions',
  field: 'checkpointRecords',
  default: 1000,
  min: 1,
  max: 100_000,
};

/** A checkpoint's `next` is the first record that it does not cover. */
export class RecordLog<LogRecord extends Json, Checkpoint extends { readonly next: number }> {
  readonly #out: Outbox;
  readonly #recordsMin: number;
  #next = 1;
  #sinceCheckpoint = 0;

  /** `recordsMin` is the minimum number of records between checkpoints. */
  constructor(out: Outbox, recordsMin: number) {
    this.#out = out;
    this.#recordsMin = recordsMin;
  }

  /** Appends a record and syncs it. Later messages wait for the sync. */
  force(record: LogRecord): void {
    this.#out.write({ type: 'append', log: logName, entries: [record] });
    this.#count();
  }

  /** Appends a record without syncing. Use it only if recovery reaches the same outcome without the record. */
  write(record: LogRecord): void {
    this.#out.writeLazily({ type: 'append', log: logName, entries: [record] });
    this.#count();
  }

  #count(): void {
    this.#next++;
    this.#sinceCheckpoint++;
  }

  /** Loads the checkpoint and replays the later records. Any prefix of the unsynced writes may have survived. */
  restore(
    durable: Durable,
    loadCheckpoint: (checkpoint: Checkpoint | undefined) => void,
    replay: (record: LogRecord) => void,
  ): void {
    const checkpoint = durable.values.get(checkpointKey) as Checkpoint | undefined;
    if (checkpoint !== undefined) this.#next = checkpoint.next;
    loadCheckpoint(checkpoint);
    const log = durable.logs.get(logName);
    if (log === undefined) return;
    // A crash may have left records that the checkpoint already covers.
    const covered = Math.max(0, this.#next - log.first);
    for (const record of log.entries.slice(covered)) replay(record as LogRecord);
    this.#next = Math.max(this.#next, log.first + log.entries.length);
    this.#sinceCheckpoint = this.#next - log.first;
  }

  /** Whether a checkpoint is due, given the number of items that it would hold. */
  isCheckpointDue(remembered: number): boolean {
    return this.#sinceCheckpoint >= Math.max(this.#recordsMin, remembered);
  }

  /**
   * Writes a checkpoint and then compacts, so that any prefix of the writes is recoverable. No message waits for them.
   */
  replace(checkpoint: Omit<Checkpoint, 'next'>): void {
    this.#sinceCheckpoint = 0;
    const value = { next: this.#next, ...checkpoint };
    this.#out.writeLazily({ type: 'put', key: checkpointKey, value: value as unknown as Json });
    this.#out.writeLazily({ type: 'compact', log: logName, before: this.#next });
    this.#out.cover('checkpoint-taken');
  }
}
