/** Tracks a partition's transactions, which determine the records that consumers may see (`read_committed`, KIP-98). */
import type { Record } from './messages.ts';

interface End {
  /** The marker's offset. */
  readonly offset: number;
  readonly commits: boolean;
}

export class PartitionTransactions {
  /** The first offset of each transaction whose marker is not known to be committed, in log order. */
  readonly #open = new Map<string, number>();
  readonly #ends = new Map<string, End>();

  /** Indexes an appended record. Each transaction is a separate producer, as it is since KIP-890. */
  add({ producer, transaction }: Record, offset: number): void {
    if (transaction === null) return;
    if (transaction !== 'open') this.#ends.set(producer, { offset, commits: transaction === 'commit' });
    else if (!this.#open.has(producer)) this.#open.set(producer, offset);
  }

  endOf(transaction: string): End | undefined {
    return this.#ends.get(transaction);
  }

  /** Returns the offset before which all records are committed and all transactions are decided. Amortized O(1). */
  lastStableOffset(highWatermark: number): number {
    for (const [transaction, first] of this.#open) {
      const end = this.#ends.get(transaction);
      if (end === undefined || end.offset >= highWatermark) return Math.min(first, highWatermark);
      this.#open.delete(transaction);
    }
    return highWatermark;
  }

  /** Whether consumers may see a record, which must precede the last stable offset. */
  isVisible({ producer, transaction }: Record): boolean {
    return transaction === null || (transaction === 'open' && this.#ends.get(producer)?.commits === true);
  }
}
