/** The follower role of a broker. It replicates its partitions with one fetch in flight per leader. */
import type { BrokerContext } from './broker-context.ts';
import type { EpochEnd, Fetched, Messages } from './messages.ts';
import type { Replica } from './replica.ts';

/** An upper bound on the fetches of one incarnation. */
export const fetchesPerIncarnation = 2 ** 32;

export class Follower {
  readonly #context: BrokerContext;
  readonly #replicas: readonly (Replica | undefined)[];
  #fetches = 0;
  /** The in-flight fetch to each leader. */
  readonly #inFlight = new Map<string, { readonly id: number; readonly tick: number }>();

  constructor(context: BrokerContext, replicas: readonly (Replica | undefined)[]) {
    this.#context = context;
    this.#replicas = replicas;
  }

  /** Fetches all partitions for which this broker follows `leader`. Replies to earlier fetches are then ignored. */
  fetchFrom(leader: string): void {
    const { id: self, epoch: brokerEpoch, metadata, out, tick } = this.#context;
    const followed = this.#replicas.filter(
      (replica) => replica !== undefined && metadata.partitions[replica.partition]?.leader === leader,
    ) as readonly Replica[];
    if (leader === self || followed.length === 0) {
      this.#inFlight.delete(leader);
      return;
    }
    const id = brokerEpoch * fetchesPerIncarnation + ++this.#fetches;
    this.#inFlight.set(leader, { id, tick });
    out.send(leader, { type: 'fetch', id, brokerEpoch, positions: followed.map(({ position }) => position) });
  }

  onFetchReply(leader: string, { id, partitions }: Messages['fetch-reply']): void {
    if (this.#inFlight.get(leader)?.id !== id) return;
    for (const fetched of partitions) this.#applyFetched(this.#replicas[fetched.partition] as Replica, fetched);
    // The next fetch is sent once the records are durable, so it doubles as their acknowledgement.
    this.fetchFrom(leader);
  }

  #applyFetched(replica: Replica, { records, highWatermark, diverging }: Fetched): void {
    if (diverging !== null) {
      this.#truncate(replica, diverging);
      return;
    }
    if (records.length > 0) replica.append(records);
    replica.highWatermark = Math.max(replica.highWatermark, Math.min(highWatermark, replica.endOffset));
  }

  /**
   * Truncates to the last offset at which the logs may agree. If this replica has no records of that epoch, the next
   * fetch checks the epoch before it (KIP-279).
   */
  #truncate(replica: Replica, { epoch, endOffset }: EpochEnd): void {
    const localEnd = replica.endOfEpoch(epoch);
    this.#context.out.cover('log-truncated');
    replica.truncate(localEnd.epoch === epoch ? Math.min(localEnd.endOffset, endOffset) : localEnd.endOffset);
  }

  /** Retries fetches that have timed out. */
  onTick(): void {
    const { tick, config } = this.#context;
    for (const [leader, open] of this.#inFlight) if (tick - open.tick >= config.retryTicks) this.fetchFrom(leader);
  }
}
