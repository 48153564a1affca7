/** `merge`: combines the results of shards, as if one machine had done all runs. */
import { existsSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import type { Results, RunsResults } from '../../harness/results/results.ts';
import { History } from '../../history/history.ts';
import { readHistory } from '../../history/read.ts';
import { readRun } from '../../reports/store/recorded-run.ts';
import type { Summary } from '../../reports/terminal/terminal.ts';
import { readOptions } from '../options/read-options.ts';
import type { LibraryOptions } from '../options/table.ts';
import { type Controls, splitControls } from '../progress.ts';
import { RunsSum, writeRunsJunit } from './runs-results.ts';
import { readShards, type ShardFile, type ShardResults } from './shard.ts';
import { checkWritable } from './writable.ts';

/** The options of `ftest merge`. */
export interface MergeOptions extends LibraryOptions<'merge'>, Controls {
  /** The stores of the shards, folders of such stores, or files with the JSON results of shards. */
  readonly stores: readonly string[];
}

/**
 * Combines the results of shards, and resolves with the output of `ftest merge --json`. Throws a BadInput unless the
 * shards belong to one test.
 */
export async function merge(input: MergeOptions): Promise<RunsResults> {
  const [{ emit, signal }, { stores, ...fields }] = splitControls(input);
  const { junit, strict = false } = readOptions('merge', fields, ['stores']);
  if (!Array.isArray(stores) || stores.length === 0)
    throw SpecError.invalidValue('stores must be an array of one or more paths');
  if (junit !== undefined) checkWritable('--junit', junit);
  const shards = readShards(stores);
  const { spec, runs, keepGoing } = shards[0]!.shard;
  await emit({ type: 'start', spec, runs, keepGoing });
  signal.throwIfAborted();
  const { each, failing, ...context } = mergeShards(shards);
  const sum = new RunsSum();
  for (const results of each) sum.add(results);
  const firstFailure = failing === undefined ? undefined : await failureOf(failing);
  if (firstFailure !== undefined) emit({ type: 'failure', run: firstFailure });
  const results = sum.results({ ...context, firstFailure: firstFailure?.results ?? null, isStrict: strict });
  if (junit !== undefined) writeRunsJunit(junit, spec, each, results);
  return results;
}

interface Merged<File extends ShardResults> {
  /** The runs that count, by seed. */
  readonly each: readonly Results[];
  /** The shard with the lowest failing seed. */
  readonly failing: File | undefined;
  readonly interrupted: boolean;
  readonly missingShards: readonly string[];
}

/** Merges shards as one machine would have run them. Shards after the first violation count only with `keepGoing`. */
export function mergeShards<File extends ShardResults>(shards: readonly File[]): Merged<File> {
  const { of, keepGoing } = shards[0]!.shard;
  const counted: File[] = [];
  const missingShards: string[] = [];
  let failing: File | undefined;
  for (let number = 1; number <= of && (keepGoing || failing === undefined); number++) {
    const file = shards.find(({ shard }) => shard.number === number);
    if (file === undefined) missingShards.push(`${number}/${of}`);
    else counted.push(file);
    if (file !== undefined && file.firstFailure !== null) failing ??= file;
  }
  const interrupted = counted.some((file) => file.interrupted);
  return { each: counted.flatMap(({ shard }) => shard.each), failing, interrupted, missingShards };
}

/** Loads the failing run, with its history if the shard's store is available. */
async function failureOf({ path, firstFailure, shard }: ShardFile): Promise<Summary> {
  const results = firstFailure as Results;
  const { store } = results;
  const candidateFolders = store === null ? [] : [join(dirname(dirname(path)), relative(shard.store, store)), store];
  const folder = candidateFolders.find((each) => existsSync(join(each, 'test.json')));
  if (folder === undefined) return { results, spec: { ...shard.spec, seed: results.seed }, history: History.from([]) };
  const { spec, historyPath } = readRun(folder);
  const report = results.report === null ? null : join(folder, 'index.html');
  return { results: { ...results, store: folder, report }, spec, history: await readHistory(historyPath) };
}
