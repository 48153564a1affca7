/** Many seeds, over several runners: the answer does not depend on how many there are or which one is faster. */
import type { Validity } from '../../checkers/checker.ts';

/** Does the run of one seed; undefined where it was interrupted. */
export type SeedRunner = (seed: number) => Promise<Validity | undefined>;

export interface SeedSearch {
  /** The seeds first, first + 1, …, first + runs - 1. */
  readonly first: number;
  readonly runs: number;
  /** False: after a failure no higher seed counts. */
  readonly keepGoing: boolean;
  readonly runners: readonly SeedRunner[];
  /** Once aborted, no further seed is begun. */
  readonly signal: AbortSignal;
  /** Once false, no further seed is begun either, which is no interruption. */
  readonly hasTime?: () => boolean;
}

export interface SeedTally {
  /** Seeds that count: all of them, or those up to the first failure. */
  readonly runs: number;
  readonly failed: number;
  /** Ascending. */
  readonly unknownSeeds: readonly number[];
  /** The lowest seed that failed, all lower ones having finished; null when none did. */
  readonly firstFailure: number | null;
  /** True when the signal kept seeds from being begun. */
  readonly interrupted: boolean;
}

/**
 * Hands the seeds out in order, each to the first free runner. Rejects with the first error of a runner, once all have
 * stopped.
 */
export async function searchSeeds(search: SeedSearch): Promise<SeedTally> {
  const { first, runs, keepGoing, signal, hasTime = () => true } = search;
  const outcomes = new Map<number, Validity>();
  let next = first;
  let end = first + runs;
  let broken = false;
  let isCutShort = false;
  const work = async (run: SeedRunner): Promise<void> => {
    while (next < end && !signal.aborted && !broken && hasTime()) {
      const seed = next++;
      const valid = await run(seed).catch((error: unknown) => {
        broken = true;
        throw error;
      });
      if (valid === undefined) {
        isCutShort = true;
        return;
      }
      outcomes.set(seed, valid);
      // Lower seeds have all been handed out already, so that the lowest failure is known when all have ended.
      if (valid === false && !keepGoing) end = Math.min(end, seed + 1);
    }
  };
  const settled = await Promise.allSettled(search.runners.map(work));
  for (const result of settled) if (result.status === 'rejected') throw result.reason;
  return tally(outcomes, end, isCutShort || (next < end && signal.aborted));
}

/**
 * Takes outcomes as they come, and passes on those that the tally counts, in the order of their seeds: all of them, or
 * those up to the first failure.
 */
export function inSeedOrder<Outcome extends { readonly valid: Validity }>(
  { first, keepGoing }: Pick<SeedSearch, 'first' | 'keepGoing'>,
  pass: (seed: number, outcome: Outcome) => void,
): (seed: number, outcome: Outcome) => void {
  const waiting = new Map<number, Outcome>();
  let next = first;
  return (seed, outcome) => {
    waiting.set(seed, outcome);
    for (let due = waiting.get(next); due !== undefined; due = waiting.get(next)) {
      pass(next, due);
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
