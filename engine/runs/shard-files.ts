/** Finds the results of shards in stores and in files with `--json` output. */

import { existsSync, readFileSync } from 'node:fs';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { resultsWithBothNames } from '../../harness/results.ts';
import { displayList } from '../../history/display.ts';
import { filesBelow } from './files-below.ts';
import type { ShardResults } from './shard.ts';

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
