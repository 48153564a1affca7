/**
 * A node's simulated clocks. The wall clock starts with a skew, jumps when bumped, and drifts. The monotonic clock,
 * which drives timers, drifts at the same rate and never jumps. Rates are in parts per million: at +50,000, one of the
 * node's seconds lasts 1/1.05 simulated seconds.
 */

import { nsPerMs } from '../../../history/time-units.ts';
import { type Strobe, strobeOffset } from '../../strobe.ts';

const million = 1_000_000;

/**
 * The initial wall time for every seed, in milliseconds since the Unix epoch. It is below 2^31, so that engines can
 * store the timestamp of each event as a small integer.
 */
export const epochMs = 1_000_000_000;

export class NodeClock {
  readonly #skewNs: number;
  readonly #naturalDriftPpm: number;
  #driftPpm: number;
  #bumpNs = 0;
  #strobe: Strobe | undefined;
  #strobeSinceNs = 0;
  /** The simulated time of the last rate change. */
  #sinceNs = 0;
  #baseMonotonicNs = 0;

  /** @param naturalDriftPpm The drift without any fault, to which `reset` returns. */
  constructor(skewNs: number, naturalDriftPpm: number) {
    this.#skewNs = skewNs;
    this.#naturalDriftPpm = naturalDriftPpm;
    this.#driftPpm = naturalDriftPpm;
  }

  /** Returns the monotonic clock's reading at simulated time `now`. */
  monotonicNs(now: number): number {
    const elapsed = now - this.#sinceNs;
    return this.#baseMonotonicNs + elapsed + Math.floor((elapsed * this.#driftPpm) / million);
  }

  /** Returns the wall clock's reading at simulated time `now`, rounded down. */
  wallMs(now: number): number {
    return epochMs + Math.floor((this.monotonicNs(now) + this.wallOffsetNs(now)) / nsPerMs);
  }

  /** Returns how far the wall clock is ahead of the monotonic clock, apart from the epoch. */
  wallOffsetNs(now: number): number {
    const strobeNs = this.#strobe === undefined ? 0 : strobeOffset(this.#strobe, now - this.#strobeSinceNs);
    return this.#skewNs + this.#bumpNs + strobeNs;
  }

  /** Returns the simulated time, no earlier than `now`, when the monotonic clock reaches `monotonicNs` at this rate. */
  whenMonotonic(monotonicNs: number, now: number): number {
    const remainingNs = monotonicNs - this.monotonicNs(now);
    if (remainingNs <= 0) return now;
    return now + Math.ceil((remainingNs * million) / (million + this.#driftPpm));
  }

  bump(deltaMs: number): void {
    this.#bumpNs += deltaMs * nsPerMs;
  }

  /** Starts a strobe at `now`, replacing any active one. */
  strobe(deltaMs: number, periodMs: number, durationMs: number, now: number): void {
    this.#strobe = { delta: deltaMs * nsPerMs, period: periodMs * nsPerMs, duration: durationMs * nsPerMs };
    this.#strobeSinceNs = now;
  }

  /** Sets a drift on top of the natural one. The caller must reschedule pending timers. */
  drift(partsPerMillion: number, now: number): void {
    this.#baseMonotonicNs = this.monotonicNs(now);
    this.#sinceNs = now;
    this.#driftPpm = this.#naturalDriftPpm + partsPerMillion;
  }

  /** Undoes bumps, strobes, and injected drift. The wall clock jumps back to simulated time plus its initial skew. */
  reset(now: number): void {
    this.drift(0, now);
    this.#strobe = undefined;
    this.#bumpNs = now - this.#baseMonotonicNs;
  }
}
