/** Summarizes all runs in a store, for the server's lists and trend charts. */

import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Validity } from '../../checkers/checker.ts';
import type { Activity } from '../../harness/results/activity.ts';
import { type Results, resultsWithBothNames } from '../../harness/results/results.ts';
import { describeNemeses, hasFaults } from '../../harness/spec/spec.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { describeVerdict } from '../explain/verdict.ts';
import type { OpenedSearch, OpenSearch, SearchSummary } from './opened-search.ts';
import { findHistory, type RunOrigin } from './recorded-run.ts';

/** A run's verdict. Without one, it is `running` while its history is still growing and `ended` afterward. */
export type RunState = `${Validity}` | 'running' | 'ended';

export interface StoredRunSummary {
  /** The run's path within the store, such as `raft-register-partition/20261121T040243.123Z-7`. */
  readonly name: string;
  /** The parent folder, which all runs of the same test share. */
  readonly series: string;
  readonly startedAt: string;
  readonly target: string;
  readonly workload: string;
  readonly nemesis: string;
  readonly runtime: string;
  readonly seed: number;
  readonly bug: string | null;
  readonly state: RunState;
  /** A one-line reason for the verdict. Empty if the run is valid or has no verdict. */
  readonly reason: string;
  readonly invoke: number;
  readonly ok: number;
  /** Latency quantiles of the slowest kind of op. Absent if no op was ok. */
  readonly p50Ns?: number;
  readonly p99Ns?: number;
  /** Set if the run has a scenario, whose ops mean nothing to a reader. */
  readonly isScenario?: boolean;
  readonly activity?: Activity | undefined;
  /** Present only for a search, which has no ops. */
  readonly measures?: SearchSummary['measures'];
}

/** If a history has not grown for this long, its harness is presumed dead. */
const staleAfterMs = 60_000;
const concurrentReads = 32;

/** Lists the runs in a store. Summaries of finished runs are cached. */
export class StoredRuns {
  readonly #store: string;
  readonly #openSearch: OpenSearch;
  readonly #cache = new Map<string, StoredRunSummary>();

  constructor(store: string, openSearch: OpenSearch) {
    this.#store = store;
    this.#openSearch = openSearch;
  }

  /** Returns all runs, newest first. Skips folders that are not runs. */
  async list(): Promise<readonly StoredRunSummary[]> {
    const names = (await foldersIn(this.#store)).map(async (series) =>
      (await foldersIn(join(this.#store, series))).map((folder) => `${series}/${folder}`),
    );
    const all = (await Promise.all(names)).flat();
    const runs: StoredRunSummary[] = [];
    for (let at = 0; at < all.length; at += concurrentReads) {
      const batch = await Promise.all(all.slice(at, at + concurrentReads).map((name) => this.get(name)));
      runs.push(...batch.filter((run) => run !== undefined));
    }
    return runs.sort((a, b) => (a.startedAt < b.startedAt ? 1 : a.startedAt > b.startedAt ? -1 : 0));
  }

  async get(name: string): Promise<StoredRunSummary | undefined> {
    const cached = this.#cache.get(name);
    if (cached !== undefined) return cached;
    const search = await this.#openSearch(join(this.#store, name)).catch(() => undefined);
    const run = search === undefined ? await summaryOf(this.#store, name) : summaryOfSearch(name, search);
    if (run !== undefined && run.state !== 'running' && run.state !== 'ended') this.#cache.set(name, run);
    return run;
  }
}

/** Lists subfolders, excluding symlinks such as `latest`. */
async function foldersIn(path: string): Promise<string[]> {
  const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
}

async function readJson<Shape>(path: string): Promise<Shape | undefined> {
  const text = await readFile(path, 'utf8').catch(() => '');
  return orUndefined(() => JSON.parse(text));
}

async function summaryOf(store: string, name: string): Promise<StoredRunSummary | undefined> {
  const folder = join(store, name);
  const origin = await readJson<RunOrigin>(join(folder, 'test.json'));
  if (typeof origin?.spec?.target !== 'string') return undefined;
  const { spec, startedAt = '' } = origin;
  const stored = await readJson<Results>(join(folder, 'results.json'));
  const results = stored && resultsWithBothNames(stored);
  const common = {
    name,
    series: name.slice(0, name.indexOf('/')),
    startedAt: String(startedAt),
    target: spec.target,
    workload: String(spec.workload),
    nemesis: spec.isScenario && !hasFaults(spec) ? '' : describeNemeses(spec),
    ...(spec.isScenario && { isScenario: true, activity: results?.activity }),
    runtime: String(spec.runtime),
    seed: Number(spec.seed),
    bug: spec.bug ?? null,
  };
  if (results?.stats === undefined) {
    const state = (await isGrowing(folder)) ? 'running' : 'ended';
    return { ...common, state, reason: '', invoke: 0, ok: 0 };
  }
  const { valid, stats } = results;
  return {
    ...common,
    state: `${valid}`,
    reason: valid === true ? '' : describeVerdict(results),
    invoke: stats.invoke,
    ok: stats.ok,
    ...latencyOf(results),
  };
}

function summaryOfSearch(name: string, { startedAt, valid, reason, seed, summary }: OpenedSearch): StoredRunSummary {
  const series = name.slice(0, name.indexOf('/'));
  return {
    ...summary,
    name,
    series,
    startedAt,
    nemesis: '',
    seed,
    bug: null,
    state: `${valid}`,
    reason,
    invoke: 0,
    ok: 0,
  };
}

async function isGrowing(folder: string): Promise<boolean> {
  const history = findHistory(folder);
  if (history === undefined) return false;
  return Date.now() - (await stat(history)).mtimeMs < staleAfterMs;
}

function latencyOf({ checkers }: Results): Pick<StoredRunSummary, 'p50Ns' | 'p99Ns'> {
  const byF = (checkers?.stats?.byF ?? {}) as Record<string, { readonly latencyNs?: { p50: number; p99: number } }>;
  const [slowest] = Object.values(byF)
    .flatMap(({ latencyNs }) => latencyNs ?? [])
    .sort((a, b) => b.p99 - a.p99);
  return slowest === undefined ? {} : { p50Ns: slowest.p50, p99Ns: slowest.p99 };
}
