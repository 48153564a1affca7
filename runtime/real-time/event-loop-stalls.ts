/**
 * Watches whether this process goes on. Clients of third-party systems run in it: where one blocks, nobody else is asked,
 * answers look late, and faults come late.
 */
import { msAsSeconds } from '../../history/time-units.ts';

const everyMs = 50;
/** What a garbage collection or a busy machine may take. */
const toleratedMs = 200;
/** So much of a run is worth a remark. */
const shareMin = 0.05;

export class EventLoopWatch {
  readonly #timer: NodeJS.Timeout;
  readonly #begunMs = performance.now();
  #lastMs = performance.now();
  #totalMs = 0;
  #longestMs = 0;

  constructor() {
    this.#timer = setInterval(() => this.#look(), everyMs).unref();
  }

  /** A sentence for the report, where the run has suffered. */
  end(): readonly string[] {
    this.#look();
    clearInterval(this.#timer);
    if (this.#totalMs < shareMin * (performance.now() - this.#begunMs)) return [];
    return [
      `ftest stood still for ${msAsSeconds(this.#totalMs)} of this run, up to ${msAsSeconds(this.#longestMs)} at once: code of the target that blocks, such as execSync or a long loop, or a busy machine. Other clients waited, and their latencies are too long.`,
    ];
  }

  #look(): void {
    const now = performance.now();
    const lateMs = now - this.#lastMs - everyMs;
    this.#lastMs = now;
    if (lateMs < toleratedMs) return;
    this.#totalMs += lateMs;
    this.#longestMs = Math.max(this.#longestMs, lateMs);
  }
}
