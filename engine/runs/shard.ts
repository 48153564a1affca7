/**
 * `--shard 2/4` runs the second quarter of the seeds. A shard writes its results to a file in its store, and
 * `ftest merge` combines them.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Results } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import type { RunsResults } from './runs-results.ts';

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

/** The data that `merge` needs to reconstruct the result of an unsharded run. */
export interface ShardRecord extends Shard {
  /** The test, with the first seed of all shards. */
  readonly spec: TestSpec;
  /** The number of runs in all shards. */
  readonly runs: number;
  readonly keepGoing: boolean;
  /** The store that the failing run's paths refer to. */
  readonly store: string;
  /** The results of its runs, by seed. */
  readonly each: readonly Results[];
}

/** The result of `runMany` with `shard`. */
export interface ShardResults extends RunsResults {
  readonly shard: ShardRecord;
}

/** Returns a shard's consecutive seeds. The sizes of shards differ by at most one. */
export function partOf({ number, of }: Shard, first: number, runs: number): { first: number; runs: number } {
  const begin = Math.floor(((number - 1) * runs) / of);
  const end = Math.floor((number * runs) / of);
  return { first: first + begin, runs: end - begin };
}

/**
 * Writes a shard's results, replacing those of an earlier run of the same shard. The extension is not .json, because
 * `ftest check` would treat that as a history.
 */
export function storeShard(results: ShardResults): void {
  const { store, spec, runs, number, of } = results.shard;
  const digest = createHash('sha256')
    .update(JSON.stringify([spec, runs]))
    .digest('hex');
  const folder = join(store, 'shards');
  mkdirSync(folder, { recursive: true });
  const name = `${spec.target}-${spec.workload}-${digest.slice(0, 8)}-${number}-of-${of}.shard`;
  writeFileSync(join(folder, name), JSON.stringify(results));
}
