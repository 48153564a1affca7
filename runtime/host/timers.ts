/** A node's timers, which follow its monotonic clock. They may fire late on a busy machine, but never early. */
import type { NodeClock } from './clock.ts';

interface Timer {
  readonly deadlineMs: number;
  handle: NodeJS.Timeout;
}

export class Timers {
  readonly #clock: NodeClock;
  readonly #onFire: (name: string) => void;
  readonly #timers = new Map<string, Timer>();

  constructor(clock: NodeClock, onFire: (name: string) => void) {
    this.#clock = clock;
    this.#onFire = onFire;
  }

  /** Sets or resets a timer to fire after a random delay in [minMs, maxMs]. */
  set(name: string, minMs: number, maxMs: number): void {
    this.clear(name);
    const deadlineMs = this.#clock.monotonicMs() + minMs + Math.random() * (maxMs - minMs);
    this.#timers.set(name, { deadlineMs, handle: this.#schedule(name, deadlineMs) });
  }

  clear(name: string): void {
    const timer = this.#timers.get(name);
    if (timer === undefined) return;
    clearTimeout(timer.handle);
    this.#timers.delete(name);
  }

  clearAll(): void {
    for (const name of [...this.#timers.keys()]) this.clear(name);
  }

  /** Must be called after the clock's rate changes. */
  reschedule(): void {
    for (const [name, timer] of this.#timers) {
      clearTimeout(timer.handle);
      timer.handle = this.#schedule(name, timer.deadlineMs);
    }
  }

  #schedule(name: string, deadlineMs: number): NodeJS.Timeout {
    return setTimeout(() => this.#onDue(name), Math.ceil(this.#clock.machineMsUntil(deadlineMs)));
  }

  #onDue(name: string): void {
    const timer = this.#timers.get(name);
    if (timer === undefined) return;
    // setTimeout counts from the event loop's cached time, so it may fire a fraction of a millisecond early.
    if (this.#clock.machineMsUntil(timer.deadlineMs) > 0) {
      timer.handle = this.#schedule(name, timer.deadlineMs);
      return;
    }
    this.#timers.delete(name);
    this.#onFire(name);
  }
}
