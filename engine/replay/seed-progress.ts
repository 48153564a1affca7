/** Reports the progress of a replay that tries other seeds, which takes minutes with native servers. */

import type { Validity } from '../../checkers/checker.ts';

const reportEveryMs = 15_000;

const wordFor = (valid: Validity): string => (valid === 'unknown' ? valid : valid ? 'valid' : 'invalid');

export class SeedProgress {
  readonly #original: Validity;
  readonly #total: number;
  readonly #notify: (message: string) => void;
  readonly #nowMs: () => number;
  readonly #verdicts: Validity[] = [];
  #reportedMs: number;

  /** @param original The verdict of the run with the stored seed. */
  constructor(
    original: Validity,
    total: number,
    notify: (message: string) => void,
    nowMs = (): number => performance.now(),
  ) {
    this.#original = original;
    this.#total = total;
    this.#notify = notify;
    this.#nowMs = nowMs;
    this.#reportedMs = nowMs();
  }

  record(valid: Validity): void {
    this.#verdicts.push(valid);
    if (this.#nowMs() - this.#reportedMs >= reportEveryMs) this.report();
  }

  report(): void {
    this.#reportedMs = this.#nowMs();
    const counts = [...new Set(this.#verdicts)].map(
      (valid) => `${this.#verdicts.filter((each) => each === valid).length} ${wordFor(valid)}`,
    );
    const tried = `tried ${this.#verdicts.length} of ${this.#total} other seeds`;
    const details = counts.length === 0 ? '' : `: ${counts.join(', ')}`;
    this.#notify(`the run with the stored seed is ${wordFor(this.#original)}; ${tried}${details}`);
  }
}
