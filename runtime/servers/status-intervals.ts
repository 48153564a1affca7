/** Decides when a node is next asked for its status. */
import { setTimeout as sleep } from 'node:timers/promises';

export const statusEveryMs = 500;

/**
 * Servers log a change of role, so a log line can end the wait at once. The status may lag behind the line, so the
 * following waits start at a millisecond, and double until they reach the usual interval.
 */
export class StatusIntervals {
  #nextMs = statusEveryMs;
  #wait = new AbortController();
  /** The lines since the last usual interval, without their numbers. A server may log each request for its status. */
  readonly #recentLines = new Set<string>();

  logged(line: string): void {
    const shape = line.replaceAll(/[\da-f]*\d[\da-f]*/g, '');
    if (this.#recentLines.has(shape)) return;
    this.#recentLines.add(shape);
    this.#nextMs = 1;
    this.#wait.abort();
  }

  async wait(): Promise<void> {
    const waitMs = this.#nextMs;
    this.#nextMs = Math.min(statusEveryMs, 2 * waitMs);
    if (waitMs === statusEveryMs) this.#recentLines.clear();
    await sleep(waitMs, undefined, { ref: false, signal: this.#wait.signal }).catch(() => {});
    if (this.#wait.signal.aborted) this.#wait = new AbortController();
  }
}
