/** Slows a process down by stopping it for part of each period. */
import type { NodeProcess } from './node-process.ts';

const periodMs = 100;

export class Throttle {
  readonly #process: () => Pick<NodeProcess, 'signal'> | undefined;
  #interval: NodeJS.Timeout | undefined;
  #timeout: NodeJS.Timeout | undefined;

  /** @param process Returns the process to throttle, or undefined while there is none or it is paused. */
  constructor(process: () => Pick<NodeProcess, 'signal'> | undefined) {
    this.#process = process;
  }

  /** Lets the process run for `percent` of the time. */
  set(percent: number): void {
    const wasSlow = this.#interval !== undefined;
    clearInterval(this.#interval);
    clearTimeout(this.#timeout);
    this.#interval = undefined;
    if (wasSlow) this.#process()?.signal('SIGCONT');
    if (percent >= 100) return;
    const stoppedMs = (periodMs * (100 - percent)) / 100;
    this.#interval = setInterval(() => {
      this.#process()?.signal('SIGSTOP');
      this.#timeout = setTimeout(() => this.#process()?.signal('SIGCONT'), stoppedMs);
    }, periodMs);
  }
}
