/**
 * The election timeout: how long a node waits to hear from a leader before it campaigns.
 *
 * The timeout runs in two parts, the minimum and a random remainder. During the first part the node also ignores
 * candidates, so that a node returning from a partition cannot depose a healthy leader (Ongaro 2014, §4.2.3; the lease
 * in Paxos Made Live, §5.2).
 */
import type { Outbox } from '../../../node-contract/outbox.ts';

export class LeaderTimeout {
  readonly #out: Outbox;
  readonly #timer: string;
  readonly #minMs: number;
  readonly #maxMs: number;
  /** Whether the node has heard from the leader within the minimum timeout. */
  hasActiveLeader = false;

  /** The bounds are inclusive. The owner must call `hasExpired` whenever `timer` fires. */
  constructor(out: Outbox, timer: string, minMs: number, maxMs: number) {
    this.#out = out;
    this.#timer = timer;
    this.#minMs = minMs;
    this.#maxMs = maxMs;
  }

  /** Restarts the timeout after contact from the leader. */
  onLeaderContact(): void {
    this.hasActiveLeader = true;
    this.#out.setTimer(this.#timer, this.#minMs);
  }

  /** Restarts the full timeout without protecting any leader. */
  restart(): void {
    this.hasActiveLeader = false;
    this.#out.setTimer(this.#timer, this.#minMs, this.#maxMs);
  }

  /** Handles the timer. Returns true if the whole timeout has elapsed, and otherwise starts the second part. */
  hasExpired(): boolean {
    if (!this.hasActiveLeader) return true;
    this.hasActiveLeader = false;
    this.#out.setTimer(this.#timer, 0, this.#maxMs - this.#minMs);
    return false;
  }

  /** Cancels the timeout when the node becomes leader. */
  stop(): void {
    this.#out.clearTimer(this.#timer);
  }
}
