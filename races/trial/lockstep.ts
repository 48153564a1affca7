/**
 * Advances two requests in rounds of one statement each, by holding the responses until both have sent theirs. If they share a
 * connection, nothing else interleaves them, because a statement that is held also stops those of the other request.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { SeenStatement, StatementWatch } from './statement-watch.ts';

/** The time in which a server is expected to answer, and a client to send the rest of a pipeline. */
const pauseMs = 10;

export class Lockstep {
  readonly #watch: StatementWatch;
  #round: SeenStatement[];
  /** The site of the previous round's statement, if it had only one. */
  #unmatchedSite: string | undefined;
  #hasEnded = false;

  /** @param first A statement whose response is already held. */
  constructor(watch: StatementWatch, first: SeenStatement) {
    this.#watch = watch;
    this.#round = [first];
  }

  /** Delivers the statement and holds its response. Returns false instead if the last round has ended. */
  take(seen: SeenStatement): boolean {
    if (this.#hasEnded) return false;
    this.#watch.finish(seen, 'hold-response');
    this.#round.push(seen);
    return true;
  }

  /** @param stallMs A round waits this long for its second statement. */
  async runUntil(isOver: () => boolean, stallMs: number): Promise<void> {
    do {
      const endMs = performance.now() + stallMs;
      while (this.#round.length < 2 && performance.now() < endMs && !isOver()) await sleep(pauseMs);
      await sleep(pauseMs);
      this.#endRound();
    } while (!isOver());
    this.#hasEnded = true;
    this.#release(this.#round);
  }

  /** A request that has missed a round, as it does while it waits for a pool's only connection, first catches up alone. */
  #endRound(): void {
    const round = this.#round;
    const late = round.find(({ statement }) => statement.site === this.#unmatchedSite);
    this.#unmatchedSite = round.length === 1 && late === undefined ? round[0]?.statement.site : undefined;
    this.#release(late === undefined ? round : [late]);
  }

  #release(statements: readonly SeenStatement[]): void {
    this.#round = this.#round.filter((seen) => !statements.includes(seen));
    for (const seen of statements) this.#watch.finish(seen, 'pass');
  }
}
