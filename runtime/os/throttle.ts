/** Slows a process down by stopping it for part of each period. */
import type { NodeProcess } from './node-process.ts';

const periodMs = 100;

export class Throttle {
  readonly #process: () => Pick<NodeProcess, 'signal'> | undefined;
  #timeout: NodeJS.Timeout | undefined;

  /** @param process Returns the process to throttle, or undefined while there is none or it is paused. */
  constructor(process: () => Pick<NodeProcess, 'signal'> | undefined) {
    this.#process = process;
  }

  /** Lets the process run for `percent` of the time. */
  set(percent: number): void {
    const wasSlow = this.#timeout !== undefined;
    clearTimeout(this.#timeout);
    this.#timeout = undefined;
    if (wasSlow) this.#process()?.signal('SIGCONT');
    if (percent >= 100) return;
    const runningMs = (periodMs * percent) / 100;
    // With an interval for the stops, a late SIGCONT could follow the next SIGSTOP, and cancel it for a whole period.
    const alternate = (isStopped: boolean): void => {
      this.#process()?.signal(isStopped ? 'SIGSTOP' : 'SIGCONT');
      this.#timeout = setTimeout(alternate, isStopped ? periodMs - runningMs : runningMs, !isStopped);
    };
    this.#timeout = setTimeout(alternate, periodMs, true);
  }
}
