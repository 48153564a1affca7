/** Notices that this process computes and gets nowhere. */

const lookEveryMs = 1000;

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/**
 * Time counts only as far as the process has worked in it, so that neither a busy machine nor Ctrl-Z makes a standstill.
 */
export class Standstill {
  readonly #controller = new AbortController();
  /** Aborted once the patience is used up. */
  readonly signal: AbortSignal = this.#controller.signal;
  #timer: NodeJS.Timeout | undefined;

  /** Something has got on: from now there are `patienceMs` for the next thing. */
  expectWithin(patienceMs: number): void {
    this.release();
    const [wallAt, cpuAt] = [performance.now(), cpuMs()];
    this.#timer = setInterval(() => {
      if (Math.min(performance.now() - wallAt, cpuMs() - cpuAt) >= patienceMs) this.#controller.abort();
    }, lookEveryMs).unref();
  }

  release(): void {
    clearInterval(this.#timer);
  }
}
