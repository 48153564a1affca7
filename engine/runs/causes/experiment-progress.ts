/** Reports the progress of the experiments that explain a finding, which can take minutes. */

import { plural } from '../../../history/display.ts';

const reportEveryMs = 15_000;

export class ExperimentProgress {
  readonly #notify: (message: string) => void;
  readonly #nowMs: () => number;
  #runs = 0;
  #last: { readonly activity: string; readonly atMs: number } | undefined;

  constructor(notify: (message: string) => void, nowMs = (): number => performance.now()) {
    this.#notify = notify;
    this.#nowMs = nowMs;
  }

  /**
   * Called before each run. Reports the first run of an activity, and then at most one every 15 s.
   *
   * @param activity Such as `moving the crash`.
   */
  beginRun(activity: string): void {
    const done = this.#runs++;
    const atMs = this.#nowMs();
    if (activity === this.#last?.activity && atMs - this.#last.atMs < reportEveryMs) return;
    this.#last = { activity, atMs };
    const detail = done === 0 ? 'Ctrl-C stops this' : `${plural(done, 'run')} so far`;
    this.#notify(`looking for the cause: ${activity}; ${detail}`);
  }
}
