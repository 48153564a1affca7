/**
 * Computes Lamport's happens-before relation from the message log, using vector clocks. Each node, service, and client
 * is one sequential process. The relation overapproximates knowledge, because a node may have lost what it learned, so
 * only "could not know" is certain.
 *
 * @see Lamport 1978, "Time, Clocks, and the Ordering of Events in a Distributed System"
 */
import type { RecordedMessages } from '../../harness/recording/message-log.ts';

export type MessageColumns = Pick<RecordedMessages, 'places' | 'from' | 'to' | 'tookUs' | 'sentMeanwhile' | 'process'>;

/** A range of rows in the message log: a single message, or an op's request and response. */
export interface RowRange {
  readonly first: number;
  readonly last: number;
}

/** `between` means after the start of a span and before its end, like the messages that execute an op. */
export type Relation = 'before' | 'between' | 'after' | 'concurrent';

export class HappensBefore {
  /** The vector clock of each message at the time it was sent, in row-major order. */
  readonly #clocks: Uint32Array;
  readonly #senders: Uint32Array;
  readonly #width: number;

  /**
   * Takes O(messages × senders) time and space.
   *
   * @param clients The number of clients. Process `p` belongs to client `p % clients`.
   */
  constructor({ places, from, to, tookUs, sentMeanwhile, process }: MessageColumns, clients: number) {
    const count = from.length;
    const width = places.length + clients;
    // Place 0 represents all clients, but they share no knowledge, so each gets its own clock.
    const processOf = (place: number, row: number): number =>
      place === 0 && (process[row] as number) >= 0 ? places.length + ((process[row] as number) % clients) : place;
    this.#width = width;
    this.#clocks = new Uint32Array(count * width);
    this.#senders = Uint32Array.from(from, processOf);
    const now = new Uint32Array(width * width);
    /** For each row, a linked list of the messages that arrived since the previous row was sent. */
    const lastArrived = new Int32Array(count).fill(-1);
    const arrivedBefore = new Int32Array(count).fill(-1);
    for (let row = 0; row < count; row++) {
      for (let arrived = lastArrived[row] as number; arrived >= 0; arrived = arrivedBefore[arrived] as number) {
        const receiver = processOf(to[arrived] as number, arrived) * width;
        for (let i = 0; i < width; i++) {
          now[receiver + i] = Math.max(now[receiver + i] as number, this.#clocks[arrived * width + i] as number);
        }
      }
      const sender = this.#senders[row] as number;
      (now[sender * width + sender] as number)++;
      this.#clocks.set(now.subarray(sender * width, (sender + 1) * width), row * width);
      const next = row + (sentMeanwhile[row] as number) + 1;
      if (tookUs[row] === -1 || next >= count) continue;
      arrivedBefore[row] = lastArrived[next] as number;
      lastArrived[next] = row;
    }
  }

  /** Whether the sender of `later` could have known that `earlier` was sent. Reflexive. */
  couldKnow(earlier: number, later: number): boolean {
    const sender = this.#senders[earlier] as number;
    const clocks = this.#clocks;
    return (clocks[later * this.#width + sender] as number) >= (clocks[earlier * this.#width + sender] as number);
  }

  /** Returns the relation of `one` to `chosen`. */
  relation(range: RowRange, selection: RowRange): Relation {
    const precedes = this.couldKnow(range.first, selection.last);
    const follows = this.couldKnow(selection.first, range.last);
    if (precedes && follows) return 'between';
    return precedes ? 'before' : follows ? 'after' : 'concurrent';
  }
}
