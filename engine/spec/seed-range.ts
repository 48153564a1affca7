/** The seeds that a command runs, according to `seed`, `runs`, `forMs`, and `shard`. */

import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { seedMax } from '../../harness/spec/spec.ts';
import { runsMax } from '../options/command-options.ts';
import type { GivenOptions } from '../options/table.ts';

/** The seeds first, first + 1, …, first + runs - 1. */
export interface RequestedSeeds {
  readonly first: number;
  readonly runs: number;
}

type SeedOptions = Pick<GivenOptions<'test'>, 'seed' | 'runs' | 'forMs' | 'shard' | 'strict'>;

/** Returns a random seed, unless the environment fixes it. */
function defaultSeed(largest: number): number {
  const given = process.env.FTEST_DEFAULT_SEED;
  if (!given) return Math.floor(Math.random() * (largest + 1));
  if (/^\d+$/.test(given) && Number(given) <= largest) return Number(given);
  throw SpecError.invalidValue(`FTEST_DEFAULT_SEED must be a whole number from 0 to ${largest}`);
}

/** If only the time is limited, there are as many seeds as possible. Without `seed`, the first one is usually random. */
export function requestedSeeds({ seed, runs: requestedRuns, forMs, shard, strict }: SeedOptions): RequestedSeeds {
  const runs = requestedRuns ?? (forMs === undefined ? 1 : Math.min(runsMax, seedMax - (seed ?? 0) + 1));
  const first = seed ?? defaultSeed(seedMax - runs + 1);
  if (first + runs - 1 > seedMax) {
    throw SpecError.invalidValue(
      `--runs ${runs} from --seed ${first} exceeds the largest seed, ${seedMax}: start at ${seedMax - runs + 1} or below`,
    );
  }
  if (shard === undefined) return { first, runs };
  if (seed === undefined || requestedRuns === undefined) {
    throw SpecError.missingValue('--shard needs --seed and --runs, with the same values on every machine');
  }
  if (strict) throw SpecError.conflict('--strict applies to all shards together: pass it to ftest merge instead');
  const part = partOf(readShard(shard), seed, runs);
  if (part.runs > 0) return part;
  throw SpecError.conflict(`--shard ${shard} is empty, because there are more shards than --runs ${runs}`);
}

/** One of several parts of the runs. */
export interface Shard {
  /** Starts at 1. */
  readonly number: number;
  readonly of: number;
}

export function readShard(text: `${number}/${number}`): Shard {
  const [number, of] = text.split('/').map(Number) as [number, number];
  return { number, of };
}

/** Returns a shard's consecutive seeds. The sizes of shards differ by at most one. */
export function partOf({ number, of }: Shard, first: number, runs: number): { first: number; runs: number } {
  const begin = Math.floor(((number - 1) * runs) / of);
  const end = Math.floor((number * runs) / of);
  return { first: first + begin, runs: end - begin };
}
