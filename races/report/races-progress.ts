/** Reports the progress of `ftest races`: as a live view on a terminal, or as periodic lines elsewhere. */

import { plural } from '../../history/display.ts';
import type { SearchFrame } from '../../reports/terminal/live-search.tsx';
import type { Display } from '../../reports/terminal/progress.ts';
import { isProgressDue } from '../../reports/terminal/screen.ts';
import type { RaceCounts } from '../model/results.ts';

export interface RacesSnapshot {
  /** Undefined until a test has been recorded. */
  readonly counts: RaceCounts | undefined;
  readonly elapsedMs: number;
  readonly remainingMs?: number | undefined;
}

const lineEveryMs = 10_000;

const describeSource = ({ requests, routesHarvested, routesReplayed }: RaceCounts): string =>
  routesHarvested === undefined
    ? `${plural(requests, 'request')} recorded`
    : `${routesReplayed} of ${plural(routesHarvested, 'route')} replayed`;

export const describeProgress = ({ counts }: RacesSnapshot): string =>
  counts === undefined || counts.requests === 0
    ? 'starting the application and recording the tests'
    : `${describeSource(counts)}; tested ${counts.pairsTested} of ${plural(counts.pairs, 'pair')} of requests, in ${plural(counts.orders, 'order')}`;

/** Returns the elapsed time, and any estimate of the rest. That is rounded up, so that it does not flicker. */
export function describeTime({ elapsedMs, remainingMs }: RacesSnapshot): string {
  const elapsed = `${Math.round(elapsedMs / 1000)} s`;
  if (remainingMs === undefined) return elapsed;
  if (remainingMs === 0) return `${elapsed}, finishing`;
  const rest =
    remainingMs > 90_000 ? `${Math.ceil(remainingMs / 60_000)} min` : `${10 * Math.ceil(remainingMs / 10_000)} s`;
  return `${elapsed}, about ${rest} left`;
}

function frameOf(snapshot: RacesSnapshot, columns: number): SearchFrame {
  const { counts } = snapshot;
  const started = counts?.pairs ? 1 - counts.pairsLeftOut / counts.pairs : 0;
  const done = counts?.orders ? (started * counts.orders) / (counts.orders + counts.ordersLeftOut) : 0;
  const bar = { label: 'search', done, width: Math.min(50, columns - 42), text: describeTime(snapshot) };
  return { bar, rows: { progress: describeProgress(snapshot) } };
}

/** @param onLine is called for each line of progress that stays on the screen */
export async function startRacesDisplay(
  stream: NodeJS.WriteStream,
  isInteractive: boolean,
  onLine?: () => void,
): Promise<Display<RacesSnapshot>> {
  if (isInteractive) return (await import('../../reports/terminal/live-search.tsx')).startLiveSearch(stream, frameOf);
  let printedAtMs = 0;
  return {
    update(snapshot) {
      if (!isProgressDue(snapshot.elapsedMs, printedAtMs, lineEveryMs)) return;
      printedAtMs = snapshot.elapsedMs;
      onLine?.();
      stream.write(`${describeTime(snapshot)}: ${describeProgress(snapshot)}\n`);
    },
    print: (line) => stream.write(`${line}\n`),
    stop() {},
  };
}
