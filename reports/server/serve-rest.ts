/** What a page asks for that does not hold all of its run: read from the run's folder. */
import type { History } from '../../history/history.ts';
import { readHistory } from '../../history/read.ts';
import { readNodeLogs, shownLines } from '../html/node-logs.ts';
import { readRun } from '../store/recorded-run.ts';
import { encodePart, findOps } from './history-parts.ts';

interface Opened {
  readonly folder: string;
  readonly concurrency: number;
  readonly history: Promise<History>;
}

/** Keeps one history in memory, that of the run that was asked for last: 60 bytes a line. */
export class RestOfRuns {
  #opened: Opened | undefined;

  /**
   * @param what `ops` between two moments, `found` for ops with certain words, or `logs` around a moment; undefined
   * for anything else. Moments are in milliseconds.
   * @param isWanted whether anybody still waits.
   */
  async answer(
    folder: string,
    what: string,
    asked: URLSearchParams,
    isWanted: () => boolean,
  ): Promise<Uint8Array | string | undefined> {
    const momentNs = (name: string): number => (Number(asked.get(name)) || 0) * 1e6;
    const words = asked.get('words') ?? '';
    if (what === 'logs') return JSON.stringify(shownLines(readNodeLogs(folder).near(momentNs('at'), words)));
    if (what === 'found') return JSON.stringify(await findOps(await this.#open(folder).history, words, isWanted));
    if (what !== 'ops') return undefined;
    const { history, concurrency } = this.#open(folder);
    return encodePart(await history, momentNs('from'), momentNs('to'), concurrency);
  }

  #open(folder: string): Opened {
    if (this.#opened?.folder === folder) return this.#opened;
    const { historyPath, spec } = readRun(folder);
    const opened = { folder, concurrency: spec.concurrency, history: readHistory(historyPath) };
    this.#opened = opened;
    // One that could not be read is tried again: its run may go on.
    opened.history.catch(() => {
      if (this.#opened === opened) this.#opened = undefined;
    });
    return opened;
  }
}
