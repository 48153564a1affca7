/** A watchdog that detects when this process uses CPU time without making progress. */

const pollIntervalMs = 1000;

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Counts only time in which the process was running, so that a busy machine or Ctrl-Z is not reported as a stall. */
export class StallDetector {
  readonly #onStall: () => void;
  #timer: NodeJS.Timeout | undefined;

  constructor(onStall: () => void) {
    this.#onStall = onStall;
  }

  /** Records progress, and allows `timeoutMs` until the next call. */
  expectWithin(timeoutMs: number): void {
    this.release();
    const [wallAt, cpuAt] = [performance.now(), cpuMs()];
    this.#timer = setInterval(() => {
      if (Math.min(performance.now() - wallAt, cpuMs() - cpuAt) >= timeoutMs) this.#onStall();
    }, pollIntervalMs).unref();
  }

  release(): void {
    clearInterval(this.#timer);
  }
}
