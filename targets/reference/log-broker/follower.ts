/** The follower role of a broker. It replicates its partitions with one fetch in flight per leader. */
import type { BrokerContext } from './broker-context.ts';
import type { EpochEnd, Fetched, Messages } from './messages.ts';
import type { Replica } from './replica.ts';

/** An upper bound on the fetches of one incarnation. */
export const fetchesPerIncarnation = 2 ** 32;

export type Follower = ReturnType<typeof createFollower>;

export function createFollower(context: BrokerContext, replicas: readonly (Replica | undefined)[]) {
  let fetches = 0;
  /** The in-flight fetch to each leader. */
  const inFlight = new Map<string, { readonly id: number; readonly tick: number }>();
  return { fetchFrom, onFetchReply, onTick };

  /** Fetches all partitions for which this broker follows `leader`. Replies to earlier fetches are then ignored. */
  function fetchFrom(leader: string): void {
    const { id: self, epoch: brokerEpoch, metadata, out, tick } = context;
    const followed = replicas.filter(
      (replica) => replica !== undefined && metadata.partitions[replica.partition]?.leader === leader,
    ) as readonly Replica[];
    if (leader === self || followed.length === 0) {
      inFlight.delete(leader);
      return;
    }
    const id = brokerEpoch * fetchesPerIncarnation + ++fetches;
    inFlight.set(leader, { id, tick });
    out.send(leader, { type: 'fetch', id, brokerEpoch, positions: followed.map(({ position }) => position) });
  }

  function onFetchReply(leader: string, { id, partitions }: Messages['fetch-reply']): void {
    if (inFlight.get(leader)?.id !== id) return;
    for (const fetched of partitions) applyFetched(replicas[fetched.partition] as Replica, fetched);
    // The next fetch is sent once the records are durable, so it doubles as their acknowledgement.
    fetchFrom(leader);
  }

  function applyFetched(replica: Replica, { records, highWatermark, diverging }: Fetched): void {
    if (diverging !== null) {
      truncate(replica, diverging);
      return;
    }
    if (records.length > 0) replica.append(records);
    replica.highWatermark = Math.max(replica.highWatermark, Math.min(highWatermark, replica.endOffset));
  }

  /**
   * Truncates to the last offset at which the logs may agree. If this replica has no records of that epoch, the next
   * fetch checks the epoch before it (KIP-279).
   */
  function truncate(replica: Replica, { epoch, endOffset }: EpochEnd): void {
    const localEnd = replica.endOfEpoch(epoch);
    context.out.cover('log-truncated');
    replica.truncate(localEnd.epoch === epoch ? Math.min(localEnd.endOffset, endOffset) : localEnd.endOffset);
  }

  /** Retries fetches that have timed out. */
  function onTick(): void {
    const { tick, config } = context;
    for (const [leader, open] of inFlight) if (tick - open.tick >= config.retryTicks) fetchFrom(leader);
  }
}
