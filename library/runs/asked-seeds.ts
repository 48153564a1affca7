/** Which seeds a command runs, by `--seed`, `--runs`, `--for`, and `--shard`. */

import type { AnyRunOptions } from '../../cli/program.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { seedMax } from '../../harness/spec.ts';
import { checkSeedRange, runsMax, type Shard } from '../options/arguments.ts';
import { freshSeed } from './fresh-seed.ts';
import { partOf } from './shard.ts';

/** The seeds first, first + 1, …, first + runs - 1. */
export interface AskedSeeds {
  readonly first: number;
  readonly runs: number;
  /** False: only one run is meant, which is stored and reported as such. */
  readonly isMany: boolean;
}

/** Where only time is limited, as many as there may be. */
export function askedSeeds(options: AnyRunOptions): AskedSeeds {
  if (options.shard !== undefined) return seedsOfShard(options.shard, options);
  const isMany = options.runs !== undefined || options.for !== undefined;
  const runs = options.runs ?? (isMany ? Math.min(runsMax, seedMax - (options.seed ?? 0) + 1) : 1);
  const first = options.seed ?? freshSeed(runs);
  checkSeedRange(first, runs);
  return { first, runs, isMany };
}

function seedsOfShard(shard: Shard, { seed, runs, strict, expect }: AnyRunOptions): AskedSeeds {
  if (seed === undefined || runs === undefined) {
    throw new BadInput('--shard needs --seed and --runs, the same on each machine: it is a part of these runs');
  }
  if (strict || expect !== undefined) {
    throw new BadInput(`--${strict ? 'strict' : 'expect'} is about all runs together: give it to ftest merge`);
  }
  checkSeedRange(seed, runs);
  const part = partOf(shard, seed, runs);
  if (part.runs > 0) return { ...part, isMany: true };
  throw new BadInput(
    `--shard ${shard.number}/${shard.of} of --runs ${runs} has no run: there are more shards than runs`,
  );
}
