/**
 * The segments that one end of a TCP connection has sent and the other has not acknowledged. A segment that a link drops
 * is sent again after a timeout that doubles each time, and holds up the segments behind it. So does a segment whose
 * acknowledgment is dropped.
 */
import { nsPerMs } from '../../../../history/time-units.ts';
import type { World } from '../world.ts';
import type { OneWayLink } from './links.ts';

/** The defaults of `tcp_syn_retries` and `tcp_retries2`, and the timeouts of the first retransmission. */
const handshake = { retries: 6, timeoutNs: 1000 * nsPerMs };
const established = { retries: 15, timeoutNs: 200 * nsPerMs };
const timeoutNsMax = 120_000 * nsPerMs;

/** Returns the wait before the next attempt, or undefined if it is time to give up. */
export const backoffNs = (retries: number, limits = established): number | undefined =>
  retries >= limits.retries ? undefined : Math.min(timeoutNsMax, limits.timeoutNs * 2 ** retries);

export const segmentBytesMax = 64 * 1024;

export interface Segment {
  readonly content: Buffer | 'syn' | 'syn-ack' | 'fin' | 'reset';
  /** The bytes that it occupies in buffers and on the link. */
  readonly sizeBytes: number;
  /** Its row in the message log, or -1. */
  readonly logRow: number;
  /** The time of the first attempt, or -1 once the segment has arrived. */
  arrivesAt: number;
  /** The time at which it has passed the link's rate limit. Set when it is first in line. */
  passesAt?: number;
}

interface Route {
  readonly outbound: OneWayLink;
  readonly inbound: OneWayLink;
  /** Whether the other machine discards a segment that reaches it. */
  isDiscarded(segment: Segment): boolean;
  arrived(segment: Segment): void;
  acknowledged(): void;
  timedOut(): void;
}

export class Outbox {
  readonly segments: Segment[] = [];
  /** `TCP_USER_TIMEOUT`, which replaces the number of retries of an established connection. */
  userTimeoutNs: number | undefined;
  /** The time at which the first segment in line was first lost. */
  #stalledAt = 0;
  readonly #world: World;
  readonly #route: Route;

  constructor(world: World, route: Route) {
    this.#world = world;
    this.#route = route;
  }

  add(segment: Segment): void {
    if (this.segments.push(segment) === 1) this.#transmitAt(segment.arrivesAt, 0);
  }

  /** Gives up all segments. Nothing may be added afterwards. */
  clear(): void {
    this.segments.length = 0;
  }

  #transmitAt(time: number, retries: number): void {
    this.#world.at(time, undefined, () => this.#transmit(retries));
  }

  #transmit(retries: number): void {
    const { now } = this.#world;
    const { segments } = this;
    const route = this.#route;
    for (let segment = segments[0]; segment !== undefined; segment = segments[0], retries = 0) {
      if (segment.arrivesAt > now) {
        this.#transmitAt(segment.arrivesAt, 0);
        return;
      }
      segment.passesAt ??= route.outbound.enqueue(now, segment.sizeBytes);
      if (segment.passesAt > now && route.outbound.bitsPerSecond !== undefined) {
        // The limit may be lifted long before then.
        this.#transmitAt(Math.min(segment.passesAt, now + established.timeoutNs), retries);
        return;
      }
      if (retries > 0 && now >= this.#deadline) {
        route.timedOut();
        return;
      }
      const isDelivered = route.outbound.delivers() && !route.isDiscarded(segment);
      // A copy of a segment that has already arrived only asks for the acknowledgment again.
      if (isDelivered && segment.arrivesAt >= 0) route.arrived(segment);
      if (isDelivered) segment.arrivesAt = -1;
      if (!isDelivered || route.inbound.isBlocked) {
        this.#retry(segment, retries);
        return;
      }
      segments.shift();
      route.acknowledged();
    }
  }

  get #deadline(): number {
    return this.#stalledAt + (this.userTimeoutNs ?? Number.POSITIVE_INFINITY);
  }

  #retry({ content }: Segment, retries: number): void {
    const { now } = this.#world;
    if (retries === 0) this.#stalledAt = now;
    const isHandshake = content === 'syn' || content === 'syn-ack';
    const dataRetries = this.userTimeoutNs === undefined ? established.retries : Number.POSITIVE_INFINITY;
    const limits = isHandshake ? handshake : { ...established, retries: dataRetries };
    const waitNs = backoffNs(retries, limits);
    if (waitNs === undefined) this.#route.timedOut();
    else this.#transmitAt(Math.min(now + waitNs, this.#deadline), retries + 1);
  }
}
