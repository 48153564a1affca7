/** Answers a partial report's queries for the ops in a time range and for ops that match a search. */
import { setImmediate } from 'node:timers/promises';
import { firstWhere } from '../../checkers/binary-search.ts';
import { displayValue } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import { readHistory } from '../../history/read.ts';
import { describeOutcome, describeSpan, type Span, spanAt } from '../explain/spans.ts';
import { readNodeLogs, shownLines } from '../html/node-logs.ts';
import { columnNames, encodePage, type FoundOps, type PartHead, packOps } from '../html/page-data.ts';
import { readRun } from '../store/recorded-run.ts';

/** More ops than this would be illegible at any window size. */
const drawnMax = 20_000;
/** How many invocations before a range to scan for ops that are still in flight at its start. */
const earlierMax = 200_000;
const foundMax = 50;
const opsPerYield = 10_000;

/** Encodes the ops in a time range for `decodePage`. If there are too many, only their count is included. */
export function encodePart(history: History, fromNs: number, toNs: number, concurrency: number): Uint8Array {
  const invocations = history.clientInvocations();
  const first = firstFrom(history, invocations, fromNs);
  const end = firstFrom(history, invocations, toNs);
  const rows = end - first > drawnMax ? [] : [...inFlightAt(history, invocations, first, fromNs, concurrency)];
  if (end - first <= drawnMax) for (let at = first; at < end; at++) rows.push(invocations[at]!);
  const { texts, columns } = packOps(rows.map((line) => spanAt(history, line)));
  const head: PartHead = { texts, columns: columnNames, opsTotal: Math.max(end - first, rows.length) };
  return encodePage(head, columns);
}

/** Returns the position in `invocations` of the first one at or after `ns`. */
const firstFrom = ({ times }: History, invocations: Int32Array, ns: number): number =>
  firstWhere(0, invocations.length, (position) => times[invocations[position]!]! >= ns);

/** Returns the invocations of the ops that are in flight at `fromNs`, at most one per client. */
function inFlightAt(
  history: History,
  invocations: Int32Array,
  first: number,
  fromNs: number,
  concurrency: number,
): readonly number[] {
  const clients = new Set<number>();
  const lines: number[] = [];
  for (let at = first - 1; at >= 0 && first - at < earlierMax && clients.size < concurrency; at--) {
    const line = invocations[at]!;
    const client = history.processes[line]! % concurrency;
    if (clients.has(client)) continue;
    clients.add(client);
    const completion = history.completionOf(line);
    if (completion < 0 || history.times[completion]! >= fromNs) lines.push(line);
  }
  return lines.reverse();
}

/**
 * Returns the first ops whose description contains all of `words`, such as `write 3`, `key 17 timeout`, or
 * `line 100234`. Yields to the event loop periodically, and stops early once `isWanted` returns false.
 */
export async function findOps(history: History, words: string, isConnected = (): boolean => true): Promise<FoundOps> {
  const patterns = patternsOf(words);
  const ops: FoundOps['ops'][number][] = [];
  if (patterns.length === 0) return { ops, isAll: true };
  for (const [at, line] of history.clientInvocations().entries()) {
    if (at % opsPerYield === opsPerYield - 1) {
      await setImmediate();
      if (!isConnected()) break;
    }
    const span = spanAt(history, line);
    const text = searchTextOf(span);
    if (!patterns.every((pattern) => pattern.test(text))) continue;
    if (ops.length === foundMax) return { ops, isAll: false };
    ops.push({ line, startMs: span.startNs / 1e6, text });
  }
  return { ops, isAll: true };
}

/** Binds a number to the preceding word and matches it whole, so `write 3` does not match `write 13, key 3`. */
const patternsOf = (words: string): RegExp[] =>
  (words.match(/\S+(?:\s+\d+\b)*/g) ?? []).map((part) => {
    const literal = part.split(/\s+/).map((word) => word.replace(/[^\w]/g, '\\$&'));
    return new RegExp(`(?<!\\w)${literal.join('\\W+')}${/\d$/.test(part) ? '(?!\\w)' : ''}`, 'i');
  });

const searchTextOf = (span: Span): string =>
  [
    describeSpan(span),
    ...(span.key === undefined ? [] : [`key ${displayValue(span.key, 80)}`]),
    `process ${span.process}${span.node === undefined ? '' : ` on ${span.node}`}`,
    describeOutcome(span),
    `line ${span.index + 1}`,
  ].join(', ');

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
