/** Serves the ops and logs that a partial report does not embed, from the run's folder. */
import type { History } from '../../history/history.ts';
import { readHistory } from '../../history/read.ts';
import { readNodeLogs, shownLines } from '../html/node-logs.ts';
import { readRun } from '../store/recorded-run.ts';
import { encodePart, findOps } from './history-parts.ts';

interface CachedRun {
  readonly folder: string;
  readonly concurrency: number;
  readonly history: Promise<History>;
}

/** Caches the most recently requested history, which takes about 60 bytes per entry. */
export class RunQueries {
  #cached: CachedRun | undefined;

  /**
   * Answers a query, whose times are in milliseconds. Returns undefined if `what` is not a known query.
   *
   * @param endpoint `ops` for a time range, `found` for an op search, or `logs` for the log lines around a time.
   * @param isConnected Returns false once the client has disconnected.
   */
  async answer(
    folder: string,
    endpoint: string,
    params: URLSearchParams,
    isConnected: () => boolean,
  ): Promise<Uint8Array | string | undefined> {
    const timeParamNs = (name: string): number => (Number(params.get(name)) || 0) * 1e6;
    const words = params.get('words') ?? '';
    if (endpoint === 'logs') return JSON.stringify(shownLines(readNodeLogs(folder).near(timeParamNs('at'), words)));
    if (endpoint === 'found')
      return JSON.stringify(await findOps(await this.#open(folder).history, words, isConnected));
    if (endpoint !== 'ops') return undefined;
    const { history, concurrency } = this.#open(folder);
    return encodePart(await history, timeParamNs('from'), timeParamNs('to'), concurrency);
  }

  #open(folder: string): CachedRun {
    if (this.#cached?.folder === folder) return this.#cached;
    const { historyPath, spec } = readRun(folder);
    const cached = { folder, concurrency: spec.concurrency, history: readHistory(historyPath) };
    this.#cached = cached;
    // Do not cache a failure, because the run may still be writing its history.
    cached.history.catch(() => {
      if (this.#cached === cached) this.#cached = undefined;
    });
    return cached;
  }
}
