/** Distributes seeds over several runners. The result does not depend on their number or speed. */
import type { Validity } from '../../checkers/checker.ts';

/** Runs one seed. Resolves with undefined if it was interrupted. */
export type SeedRunner = (seed: number) => Promise<Validity | undefined>;

export interface SeedSearch {
  /** The seeds first, first + 1, …, first + runs - 1. */
  readonly first: number;
  readonly runs: number;
  /** If false, seeds above the first failure do not count. */
  readonly keepGoing: boolean;
  readonly runners: readonly SeedRunner[];
  /** Once aborted, no further seed is started. */
  readonly signal: AbortSignal;
  /** Once false, no further seed is started, but the search does not count as interrupted. */
  readonly hasTime?: () => boolean;
}

export interface SeedTally {
  /** The number of seeds that count: all of them, or those up to the first failure. */
  readonly runs: number;
  readonly failed: number;
  /** In ascending order. */
  readonly unknownSeeds: readonly number[];
  /** The lowest failing seed, or null. All lower seeds have finished. */
  readonly firstFailure: number | null;
  /** Whether the signal prevented any seed from running. */
  readonly interrupted: boolean;
}

/** Assigns the seeds in order to free runners. If a runner throws, rejects with its error once all have stopped. */
export async function searchSeeds(search: SeedSearch): Promise<SeedTally> {
  const { first, runs, keepGoing, signal, hasTime = () => true } = search;
  const outcomes = new Map<number, Validity>();
  let next = first;
  let end = first + runs;
  let hasThrown = false;
  let isCutShort = false;
  const work = async (run: SeedRunner): Promise<void> => {
    while (next < end && !signal.aborted && !hasThrown && hasTime()) {
      const seed = next++;
      const valid = await run(seed).catch((error: unknown) => {
        hasThrown = true;
        throw error;
      });
      if (valid === undefined) {
        isCutShort ||= seed < end;
        return;
      }
      outcomes.set(seed, valid);
      // All lower seeds are already assigned, so the lowest failure is known once the runners finish.
      if (valid === false && !keepGoing) end = Math.min(end, seed + 1);
    }
  };
  const settled = await Promise.allSettled(search.runners.map(work));
  for (const result of settled) if (result.status === 'rejected') throw result.reason;
  return tally(outcomes, end, isCutShort || (next < end && signal.aborted));
}

/**
 * Returns a function that accepts outcomes in any order and passes them on in seed order. Without `keepGoing`, it stops
 * after the first failure.
 */
export function inSeedOrder<Outcome extends { readonly valid: Validity }>(
  { first, keepGoing }: Pick<SeedSearch, 'first' | 'keepGoing'>,
  forward: (seed: number, outcome: Outcome) => void,
): (seed: number, outcome: Outcome) => void {
  const waiting = new Map<number, Outcome>();
  let next = first;
  return (seed, outcome) => {
    waiting.set(seed, outcome);
    for (let due = waiting.get(next); due !== undefined; due = waiting.get(next)) {
      forward(next, due);
      waiting.delete(next);
      next = due.valid === false && !keepGoing ? Number.POSITIVE_INFINITY : next + 1;
    }
  };
}

function tally(outcomes: ReadonlyMap<number, Validity>, end: number, interrupted: boolean): SeedTally {
  const counted = [...outcomes].filter(([seed]) => seed < end);
  const seedsOf = (verdict: Validity): number[] =>
    counted.flatMap(([seed, valid]) => (valid === verdict ? [seed] : [])).sort((a, b) => a - b);
  const failures = seedsOf(false);
  return {
    runs: counted.length,
    failed: failures.length,
    unknownSeeds: seedsOf('unknown'),
    firstFailure: failures[0] ?? null,
    interrupted,
  };
}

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
