/** `ftest merge`: the results of shards, as if one machine had done all runs. */
import { existsSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { Results } from '../../harness/results.ts';
import { History } from '../../history/history.ts';
import { readHistory } from '../../history/read.ts';
import { RunsSum } from '../../library/runs/runs-results.ts';
import type { ShardResults } from '../../library/runs/shard.ts';
import { readShards, type ShardFile } from '../../library/runs/shard-files.ts';
import { checkWritable } from '../../library/runs/writable.ts';
import { readRun } from '../../reports/recorded-run.ts';
import type { Summary } from '../../reports/terminal.ts';
import type { ExitCode } from '../exit.ts';
import type { MergeOptions } from '../program.ts';
import { reportRuns } from '../terminal/report-runs.ts';

export async function mergeCommand(paths: readonly string[], options: MergeOptions): Promise<ExitCode> {
  if (options.junit !== undefined) checkWritable('--junit', options.junit);
  const shards = readShards(paths);
  const { spec, runs, keepGoing } = shards[0]!.shard;
  const { each, failing, ...circumstances } = mergeShards(shards);
  const sum = new RunsSum();
  for (const results of each) sum.add(results);
  const firstFailure = failing === undefined ? undefined : await failureOf(failing);
  const isStrict = options.strict === true;
  const results = sum.results({ ...circumstances, firstFailure: firstFailure?.results ?? null, isStrict });
  return reportRuns({ spec, results, firstFailure, each }, { ...options, runs, keepGoing });
}

interface Merged<File extends ShardResults> {
  /** The runs that count, by seed. */
  readonly each: readonly Results[];
  /** The shard with the lowest failing seed. */
  readonly failing: File | undefined;
  readonly interrupted: boolean;
  readonly missingShards: readonly string[];
}

/** As one machine would have done the runs: after the first violation no later shard counts, unless it was to go on. */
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

/** The failing run, from the store if that came along: its history shows which ops contradict each other. */
async function failureOf({ path, firstFailure, shard }: ShardFile): Promise<Summary> {
  const results = firstFailure as Results;
  const { store } = results;
  const places = store === null ? [] : [join(dirname(dirname(path)), relative(shard.store, store)), store];
  const folder = places.find((each) => existsSync(join(each, 'test.json')));
  if (folder === undefined) return { results, spec: { ...shard.spec, seed: results.seed }, history: noLines };
  const { spec, historyPath } = readRun(folder);
  const report = results.report === null ? null : join(folder, 'index.html');
  return { results: { ...results, store: folder, report }, spec, history: await readHistory(historyPath) };
}

const noLines = History.from([]);
