/** Implements `--for`, which starts runs as long as they are expected to finish in time. */

export class TimeBox {
  readonly #now: () => number;
  readonly #endMs: number;
  #lastTookMs = Number.NEGATIVE_INFINITY;

  constructor(forMs: number, now = (): number => performance.now()) {
    this.#now = now;
    this.#endMs = now() + forMs;
  }

  /** Whether another run would end in time, if it took as long as the last one. The first is always run. */
  readonly hasTime = (): boolean => this.#now() + this.#lastTookMs < this.#endMs;

  async run<Result>(work: () => Promise<Result>): Promise<Result> {
    const beganMs = this.#now();
    this.#lastTookMs = Math.max(0, this.#lastTookMs);
    const result = await work();
    this.#lastTookMs = this.#now() - beganMs;
    return result;
  }
}
