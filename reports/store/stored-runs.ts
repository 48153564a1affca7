/** All runs of a store, each summed up: what lists and trends of them need. */
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Validity } from '../../checkers/checker.ts';
import type { Results } from '../../harness/results.ts';
import { describeNemeses } from '../../harness/spec.ts';
import { describeVerdict } from '../explain/verdict.ts';
import { findHistory, type RunOrigin } from './recorded-run.ts';

/** `running`: there is no verdict yet, and the history grows; `ended`: there will be none. */
export type State = `${Validity}` | 'running' | 'ended';

export interface StoredRunSummary {
  /** The run's folder within the store: `raft-register-partition/20261121T040243.123Z-7`. */
  readonly name: string;
  /** The folder that it has in common with all runs of the same test. */
  readonly series: string;
  readonly startedAt: string;
  readonly target: string;
  readonly workload: string;
  readonly nemesis: string;
  readonly runtime: string;
  readonly seed: number;
  readonly bug: string | null;
  readonly state: State;
  /** Why, in a line; empty while there is no verdict. */
  readonly why: string;
  readonly invoke: number;
  readonly ok: number;
  /** Of the kind of op that was slowest, in nanoseconds; absent where none was ok. */
  readonly p50Ns?: number;
  readonly p99Ns?: number;
  readonly wallMs: number;
}

/** A history that has not grown for so long belongs to a harness that died. */
const silentMs = 60_000;
const readAtOnce = 32;

/** Reads a store again and again: of runs that have a verdict only the first time. */
export class StoredRuns {
  readonly #store: string;
  readonly #known = new Map<string, StoredRunSummary>();

  constructor(store: string) {
    this.#store = store;
  }

  /** The newest first. Folders that hold no run are left out. */
  async list(): Promise<readonly StoredRunSummary[]> {
    const names = (await foldersIn(this.#store)).map(async (series) =>
      (await foldersIn(join(this.#store, series))).map((folder) => `${series}/${folder}`),
    );
    const all = (await Promise.all(names)).flat();
    const runs: StoredRunSummary[] = [];
    for (let at = 0; at < all.length; at += readAtOnce) {
      const some = await Promise.all(all.slice(at, at + readAtOnce).map((name) => this.get(name)));
      runs.push(...some.filter((run) => run !== undefined));
    }
    return runs.sort((a, b) => (a.startedAt < b.startedAt ? 1 : a.startedAt > b.startedAt ? -1 : 0));
  }

  async get(name: string): Promise<StoredRunSummary | undefined> {
    const known = this.#known.get(name);
    if (known !== undefined) return known;
    const run = await summaryOf(this.#store, name);
    if (run !== undefined && run.state !== 'running' && run.state !== 'ended') this.#known.set(name, run);
    return run;
  }
}

/** Links are left out: `latest` is one. */
async function foldersIn(path: string): Promise<string[]> {
  try {
    const entries = await readdir(path, { withFileTypes: true });
    return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
  } catch {
    return [];
  }
}

async function readJson<Shape>(path: string): Promise<Shape | undefined> {
  try {
    return JSON.parse(await readFile(path, 'utf8')) as Shape;
  } catch {
    return undefined;
  }
}

async function summaryOf(store: string, name: string): Promise<StoredRunSummary | undefined> {
  const folder = join(store, name);
  const origin = await readJson<RunOrigin>(join(folder, 'test.json'));
  if (typeof origin?.spec?.target !== 'string') return undefined;
  const { spec, startedAt = '' } = origin;
  const results = await readJson<Results>(join(folder, 'results.json'));
  const common = {
    name,
    series: name.slice(0, name.indexOf('/')),
    startedAt: String(startedAt),
    target: spec.target,
    workload: String(spec.workload),
    nemesis: describeNemeses(spec),
    runtime: String(spec.runtime),
    seed: Number(spec.seed),
    bug: spec.bug ?? null,
  };
  if (results?.stats === undefined) {
    const state = (await isGrowing(folder)) ? 'running' : 'ended';
    return { ...common, state, why: '', invoke: 0, ok: 0, wallMs: 0 };
  }
  const { valid, stats, wallMs } = results;
  return {
    ...common,
    state: `${valid}`,
    why: valid === true ? '' : describeVerdict(results),
    invoke: stats.invoke,
    ok: stats.ok,
    wallMs,
    ...latencyOf(results),
  };
}

async function isGrowing(folder: string): Promise<boolean> {
  const history = findHistory(folder);
  if (history === undefined) return false;
  return Date.now() - (await stat(history)).mtimeMs < silentMs;
}

function latencyOf({ checkers }: Results): Pick<StoredRunSummary, 'p50Ns' | 'p99Ns'> {
  const byF = (checkers?.stats?.byF ?? {}) as Record<string, { readonly latencyNs?: { p50: number; p99: number } }>;
  const [slowest] = Object.values(byF)
    .flatMap(({ latencyNs }) => latencyNs ?? [])
    .sort((a, b) => b.p99 - a.p99);
  return slowest === undefined ? {} : { p50Ns: slowest.p50, p99Ns: slowest.p99 };
}
