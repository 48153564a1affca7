/** Prepares the timeline of an imported history, which comes without a test that says how many clients it had. */
import type { History } from '../../history/history.ts';
import { nodesIn } from '../explain/finding-trace.ts';
import { readSpans, type Span } from '../explain/spans.ts';
import type { ExplainedResults } from './problems.ts';
import { type Timeline, timelineOf } from './timeline-view.ts';

/** The limits that keep the page small and the timeline legible. */
const linesMax = 60_000;
const clientsMax = 200;

/** Returns undefined if the history is too long, or its times or processes do not fit on a timeline. */
export function importedTimelineOf(history: History, results: ExplainedResults): Timeline | undefined {
  if (history.length > linesMax || !hasRelativeTimes(history)) return undefined;
  const spans = readSpans(history);
  const concurrency = clientsOf(spans);
  if (concurrency === undefined) return undefined;
  return timelineOf(history, results, { nodes: nodesIn(history), concurrency, opsTotal: spans.length });
}

/** Whether every entry has a time that counts from the start of the run, in the order of the lines. */
function hasRelativeTimes(history: History): boolean {
  let last = 0;
  for (let line = 0; line < history.length; line++) {
    // Recorders that run on several threads swap neighboring lines.
    if (!(history.time(line) >= last - 1e9)) return false;
    last = Math.max(last, history.time(line));
  }
  return last > 0 && history.time(0) < 0.9 * last;
}

/** Returns the least number of clients with which no two ops overlap, if process `p` belongs to client `p % clients`. */
function clientsOf(spans: readonly Span[]): number | undefined {
  if (spans.length === 0 || spans.some(({ process }) => !Number.isInteger(process) || process < 0)) return undefined;
  for (let clients = 1; clients <= clientsMax; clients++) {
    const busyUntil = new Int32Array(clients);
    const fits = spans.every(({ process, index, completion = index }) => {
      const isFree = busyUntil[process % clients]! <= index;
      busyUntil[process % clients] = completion;
      return isFree;
    });
    if (fits) return clients;
  }
  return undefined;
}
