/** Makes a process slow: in each period it stands still for a part of the time. */
import type { NodeProcess } from './node-process.ts';

const periodMs = 100;

export class Throttle {
  readonly #process: () => Pick<NodeProcess, 'signal'> | undefined;
  #interval: NodeJS.Timeout | undefined;
  #timeout: NodeJS.Timeout | undefined;

  /** @param process the one to slow down now; undefined while there is none, or another has stopped it. */
  constructor(process: () => Pick<NodeProcess, 'signal'> | undefined) {
    this.#process = process;
  }

  /** It runs so many percent of the time. */
  set(percent: number): void {
    const wasSlow = this.#interval !== undefined;
    clearInterval(this.#interval);
    clearTimeout(this.#timeout);
    this.#interval = undefined;
    if (wasSlow) this.#process()?.signal('SIGCONT');
    if (percent >= 100) return;
    const stillMs = (periodMs * (100 - percent)) / 100;
    this.#interval = setInterval(() => {
      this.#process()?.signal('SIGSTOP');
      this.#timeout = setTimeout(() => this.#process()?.signal('SIGCONT'), stillMs);
    }, periodMs);
  }
}
