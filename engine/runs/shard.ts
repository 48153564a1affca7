/**
 * `--shard 2/4` runs the second quarter of the seeds. A shard writes its results to a file in its store, and
 * `ftest merge` combines them.
 */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { type Results, type RunsResults, resultsWithBothNames } from '../../harness/results/results.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { sha256Of } from '../../harness/support/hashes.ts';
import { displayList } from '../../history/display.ts';
import type { Shard } from '../spec/seed-range.ts';
import { filesBelow } from './files-below.ts';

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

/**
 * Writes a shard's results, replacing those of an earlier run of the same shard. The extension is not .json, because
 * `ftest check` would treat that as a history.
 */
export function storeShard(results: ShardResults): void {
  const { store, spec, runs, number, of } = results.shard;
  const digest = sha256Of(JSON.stringify([spec, runs]));
  const folder = join(store, 'shards');
  mkdirSync(folder, { recursive: true });
  const name = `${spec.target}-${spec.workload}-${digest.slice(0, 8)}-${number}-of-${of}.shard`;
  writeFileSync(join(folder, name), JSON.stringify(results));
}

export interface ShardFile extends ShardResults {
  readonly path: string;
}

/** Reads the shards. Throws a BadInput if there are none, if they belong to different tests, or if two conflict. */
export function readShards(paths: readonly string[]): readonly ShardFile[] {
  const byText = new Map<string, ShardFile>();
  for (const path of paths) {
    if (!existsSync(path)) throw BadInput.fileAccess(`${path} does not exist: expected a store or a JSON file`);
    for (const file of filesBelow(path, /\.(?:shard|json)$/)) {
      const text = readFileSync(file, 'utf8').trim();
      const results = shardIn(text);
      // The same result may exist both in a store and as `--json` output.
      if (results !== undefined && !byText.has(text)) byText.set(text, { ...results, path: file });
      else if (results === undefined && file === path) refuse(path);
    }
  }
  const shards = [...byText.values()];
  if (shards.length === 0) refuse(displayList(paths));
  for (const [i, one] of shards.entries()) {
    const other = shards.slice(0, i).find((each) => testOf(each) !== testOf(one) || isSame(each, one));
    if (other === undefined) continue;
    const problem = isSame(other, one) ? 'different results of the same shard' : 'shards of different tests';
    throw BadInput.conflict(`${other.path} and ${one.path} are ${problem}: pass only the files of one test`);
  }
  return shards;
}

const refuse = (problem: string): never => {
  throw BadInput.notARun(
    `${problem} contains no shard results: pass the stores or the --json output of runs with --shard`,
  );
};

function shardIn(text: string): ShardResults | undefined {
  try {
    const results = JSON.parse(text) as ShardResults;
    const { shard, firstFailure } = results;
    return {
      ...results,
      firstFailure: firstFailure && resultsWithBothNames(firstFailure),
      shard: { ...shard, each: shard.each.map(resultsWithBothNames) },
    };
  } catch {
    // The text is not JSON, or has no shard.
    return undefined;
  }
}

const testOf = ({ shard: { spec, runs, of, keepGoing } }: ShardFile): string =>
  JSON.stringify([spec, runs, of, keepGoing]);

const isSame = (a: ShardFile, b: ShardFile): boolean => testOf(a) === testOf(b) && a.shard.number === b.shard.number;
