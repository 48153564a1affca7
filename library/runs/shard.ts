/**
 * `--shard 2/4`: the second of four parts of the runs, each for a machine of its own. What a shard came to is a file in
 * its store, and what `--json` prints; `ftest merge` puts them together.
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

/** All that a shard has to say for the whole to be as it would be without shards. */
export interface ShardRecord extends Shard {
  /** Of all shards: with their first seed. */
  readonly spec: TestSpec;
  /** Of all shards. */
  readonly runs: number;
  readonly keepGoing: boolean;
  /** The folder that the results of the failing run name theirs in. */
  readonly store: string;
  /** The results of its runs, by seed. */
  readonly each: readonly Results[];
}

/** What `--shard --json` prints. */
export interface ShardResults extends RunsResults {
  readonly shard: ShardRecord;
}

/** The seeds of a part, which follow each other; as many as the others have, or one more or less. */
export function partOf({ number, of }: Shard, first: number, runs: number): { first: number; runs: number } {
  const begin = Math.floor(((number - 1) * runs) / of);
  const end = Math.floor((number * runs) / of);
  return { first: first + begin, runs: end - begin };
}

/**
 * The same shard of the same test has the same name: done again, it takes the place of the one before. As .json it would
 * be taken for a history.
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
