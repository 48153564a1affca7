/**
 * A node's wall clock and monotonic clock in real time. The wall clock is offset from the machine's by a skew and may
 * strobe. Both clocks drift at the same rate. The monotonic clock, which drives timers, never jumps.
 */

import { performance } from 'node:perf_hooks';
import type { FaultOf } from '../../harness/spec/fault.ts';
import { type Strobe, strobeOffset } from '../strobe.ts';

const million = 1_000_000;

/** A clock fault as it applies to one node. */
export type ClockChange =
  | { readonly f: 'bump'; readonly deltaMs: number }
  | { readonly f: 'drift'; readonly partsPerMillion: number }
  | FaultOf<'strobe' | 'reset-clock'>;

export class NodeClock {
  readonly #machineMs: () => number;
  /** The machine's time at the last change of skew or drift. */
  #sinceMs: number;
  #baseMonotonicMs = 0;
  #baseSkewMs = 0;
  #driftPpm = 0;
  #strobe: Strobe | undefined;
  #strobeSinceMs = 0;

  /** @param machineMs Reads the machine's monotonic clock, in milliseconds. */
  constructor(machineMs: () => number = () => performance.now()) {
    this.#machineMs = machineMs;
    this.#sinceMs = machineMs();
  }

  /**
   * Sets the wall clock `skewMs` ahead of the machine's, and makes both clocks gain `driftPpm` microseconds a second.
   */
  set(skewMs: number, driftPpm: number): void {
    const now = this.#machineMs();
    this.#baseMonotonicMs = this.monotonicMs();
    this.#sinceMs = now;
    this.#baseSkewMs = skewMs;
    this.#driftPpm = driftPpm;
  }

  /** Applies a fault. A drift changes the rate but not the current time, and a reset also ends any strobe. */
  change(change: ClockChange): void {
    if (change.f === 'bump') this.set(this.skewMs() + change.deltaMs, this.#driftPpm);
    else if (change.f === 'drift') this.set(this.skewMs(), change.partsPerMillion);
    else if (change.f === 'strobe')
      this.strobe({ delta: change.deltaMs, period: change.periodMs, duration: change.durationMs });
    else {
      this.set(0, 0);
      this.strobe(undefined);
    }
  }

  /** Starts a strobe, with times in milliseconds, as if it had begun `elapsedMs` ago. Undefined stops it. */
  strobe(strobe: Strobe | undefined, elapsedMs = 0): void {
    this.#strobe = strobe;
    this.#strobeSinceMs = this.#machineMs() - elapsedMs;
  }

  /** The active strobe, if any, and the time since it began. */
  get activeStrobe(): { readonly strobe: Strobe; readonly elapsedMs: number } | undefined {
    const elapsedMs = this.#machineMs() - this.#strobeSinceMs;
    return this.#strobe === undefined || elapsedMs >= this.#strobe.duration
      ? undefined
      : { strobe: this.#strobe, elapsedMs };
  }

  /** Whether the clock matches the machine's. */
  get isSynchronized(): boolean {
    return this.#driftPpm === 0 && this.#baseSkewMs === 0 && this.activeStrobe === undefined;
  }

  get driftPpm(): number {
    return this.#driftPpm;
  }

  /** Returns the wall clock's current offset, including accumulated drift but excluding any strobe. */
  skewMs(): number {
    return this.#baseSkewMs + ((this.#machineMs() - this.#sinceMs) * this.#driftPpm) / million;
  }

  monotonicMs(): number {
    return this.#baseMonotonicMs + ((this.#machineMs() - this.#sinceMs) * (million + this.#driftPpm)) / million;
  }

  /** Returns whole milliseconds since the Unix epoch. */
  wallMs(): number {
    const strobeMs =
      this.#strobe === undefined ? 0 : strobeOffset(this.#strobe, this.#machineMs() - this.#strobeSinceMs);
    return Math.floor(performance.timeOrigin + this.#machineMs() + this.skewMs() + strobeMs);
  }

  /** Returns the machine time until the monotonic clock reaches `monotonicMs` at the current rate, or 0 if it has. */
  machineMsUntil(monotonicMs: number): number {
    return Math.max(0, ((monotonicMs - this.monotonicMs()) * million) / (million + this.#driftPpm));
  }
}
