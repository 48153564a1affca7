/**
 * Detects stalls of the event loop. Third-party clients run in this process, so one that blocks delays all other
 * clients and the faults, and inflates the measured latencies.
 */
import { msAsSeconds } from '../../../history/time-units.ts';

const everyMs = 50;
/** Shorter stalls are attributed to garbage collection or a busy machine. */
const toleratedMs = 200;
/** Stalls are reported if they take up at least this fraction of the run. */
const shareMin = 0.05;

export class EventLoopWatch {
  readonly #timer: NodeJS.Timeout;
  readonly #begunMs = performance.now();
  #lastMs = performance.now();
  #totalMs = 0;
  #longestMs = 0;

  constructor() {
    this.#timer = setInterval(() => this.#sample(), everyMs).unref();
  }

  /** Stops watching. Returns a warning for the report if the stalls were significant. */
  end(): readonly string[] {
    this.#sample();
    clearInterval(this.#timer);
    if (this.#totalMs < shareMin * (performance.now() - this.#begunMs)) return [];
    return [
      `ftest's event loop stalled for ${msAsSeconds(this.#totalMs)} of this run, up to ${msAsSeconds(this.#longestMs)} at a time, which delayed clients and inflated their latencies. Remove blocking calls such as execSync from the target, or reduce the machine's load.`,
    ];
  }

  #sample(): void {
    const now = performance.now();
    const lateMs = now - this.#lastMs - everyMs;
    this.#lastMs = now;
    if (lateMs < toleratedMs) return;
    this.#totalMs += lateMs;
    this.#longestMs = Math.max(this.#longestMs, lateMs);
  }
}
