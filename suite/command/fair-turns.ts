/** Shares the workers between the tests of a suite, so that a slow test cannot take the time of the others. */

import { abortedOutcome } from '../model/test-run.ts';
import type { PerformTest } from '../search/test-search.ts';
import type { TestRunner } from './built-suite.ts';

interface Account {
  usedMs: number;
  /** The duration of its last run, which is charged in advance for the next. */
  lastMs: number;
  readonly waiting: (() => void)[];
}

/** A cancelled run that has taken this much longer than its predecessor may have been a hang, so its test has not passed. */
const stuck = { marginMs: 20_000, factor: 10 };

export class FairTurns {
  readonly #runner: TestRunner;
  readonly #closed: AbortSignal;
  readonly #cancelled: AbortSignal;
  readonly #accounts: Account[] = [];
  /** The accounts with an urgent run, which would otherwise wait for the first run of every other test. */
  readonly #urgent: Account[] = [];
  #running = 0;

  /**
   * @param closed Keeps further runs from starting.
   * @param cancelled Also ends those in flight.
   */
  constructor(runner: TestRunner, closed: AbortSignal, cancelled: AbortSignal) {
    this.#runner = runner;
    this.#closed = closed;
    this.#cancelled = cancelled;
  }

  /** Returns the function with which one test performs its runs. The test that has used the least time has the next turn. */
  open(): PerformTest {
    const account: Account = { usedMs: 0, lastMs: 0, waiting: [] };
    this.#accounts.push(account);
    return async (run, isUrgent = false) => {
      await new Promise<void>((resolve) => {
        account.waiting.push(resolve);
        if (isUrgent) this.#urgent.push(account);
        this.#startNext();
      });
      const [beganMs, chargedMs] = [performance.now(), account.lastMs];
      try {
        return this.#closed.aborted ? undefined : await this.#runner.run(run, this.#cancelled);
      } catch (error) {
        if (!this.#cancelled.aborted) throw error;
        const elapsedMs = performance.now() - beganMs;
        const isStuck = chargedMs > 0 && elapsedMs > stuck.marginMs + stuck.factor * chargedMs;
        return isStuck
          ? abortedOutcome('the test ran far longer than before, and had not ended with the search')
          : undefined;
      } finally {
        account.lastMs = performance.now() - beganMs;
        account.usedMs += account.lastMs - chargedMs;
        this.#running--;
        // The test must first be able to ask for its next runs.
        setImmediate(() => this.#startNext());
      }
    };
  }

  #startNext(): void {
    while (this.#running < this.#runner.width) {
      const next = this.#urgent.shift() ?? this.#leastServed();
      if (next === undefined) return;
      next.usedMs += next.lastMs;
      this.#running++;
      next.waiting.shift()!();
    }
  }

  #leastServed(): Account | undefined {
    let least: Account | undefined;
    for (const each of this.#accounts)
      if (each.waiting.length > 0 && (least === undefined || each.usedMs < least.usedMs)) least = each;
    return least;
  }
}
