/** Reports the progress of `ftest explore`: as a live view on a terminal, or as periodic lines elsewhere. */

import { type Activity, describeActivity } from '../../harness/results/activity.ts';
import { displayCount, displayText, plural } from '../../history/display.ts';
import type { SearchFrame } from './live-search.tsx';
import type { Display } from './progress.ts';
import { isProgressDue } from './screen.ts';

export interface SearchCounts {
  /** The number of completed rounds. */
  readonly rounds: number;
  readonly shortRuns: number;
  readonly longRuns: number;
  readonly simulatedMs: number;
  readonly realTime?: true;
  /** Present only with a scenario or an audit. */
  readonly activity?: Activity;
  readonly versions?: readonly string[];
  readonly coverageFeatures: number;
  readonly faults: Readonly<Record<string, number>>;
}

export interface SearchSnapshot extends SearchCounts {
  /** @deprecated Use `coverageFeatures`. */
  readonly traits: number;
  readonly elapsedMs: number;
  /** The fraction of the time or round limit that has been used, from 0 to 1. */
  readonly done: number;
  /** The target's coverage points that no run has reached. */
  readonly unreached: readonly string[];
  /** One line per violation found. */
  readonly findings: readonly string[];
}

export type SearchDisplay = Display<SearchSnapshot>;

const lineEveryMs = 5000;
const slowLineEveryMs = 30_000;

const hours = (ms: number): string => `${(ms / 3_600_000).toFixed(1)} simulated hours`;

function describeRuns({ rounds, shortRuns, longRuns, simulatedMs, realTime, activity }: SearchCounts): string {
  const runs = shortRuns + longRuns;
  if (activity !== undefined)
    return runs === 0 ? '0 runs' : `${plural(runs, 'run')} with ${describeActivity(activity)}`;
  return realTime
    ? `${plural(longRuns, 'run')}, ${(simulatedMs / 60_000).toFixed(1)} minutes of testing`
    : `${plural(rounds, 'round')}, ${plural(shortRuns, 'short run')} and ${plural(longRuns, 'long run')}, ${hours(simulatedMs)}`;
}

function describeDuration(ms: number): string {
  if (ms < 60_000) return plural(Math.round(ms / 1000), 'second');
  return ms < 7_200_000 ? plural(Math.round(ms / 60_000), 'minute') : plural(Math.round(ms / 3_600_000), 'hour');
}

/** Like `describeRuns`, but without the search's own terms. */
export function describeEffort(counts: SearchCounts): string {
  const { shortRuns, longRuns, simulatedMs, realTime, activity } = counts;
  if (activity !== undefined) return describeRuns(counts);
  const time = `${describeDuration(simulatedMs)} of ${realTime ? 'testing' : 'simulated time'}`;
  return `${plural(shortRuns + longRuns, 'run')}, ${time}`;
}

const describeCoverageFeatures = ({ coverageFeatures }: SearchCounts): string =>
  coverageFeatures === 1 ? '1 distinct state or event' : `${coverageFeatures} distinct states and events`;

/** Lists the fault counts, most frequent first. */
export const describeFaultKinds = ({ faults }: SearchCounts): string =>
  Object.entries(faults)
    .sort(([, a], [, b]) => b - a)
    .map(([f, count]) => `${f} ${count}`)
    .join(', ');

export function describeSpeed({ shortRuns, longRuns, elapsedMs, realTime, activity }: SearchSnapshot): string {
  const minutes = Math.max(1, elapsedMs) / 60_000;
  if (realTime || activity) return `${(longRuns / minutes).toFixed(1)} runs per minute`;
  return `${displayCount(Math.round((shortRuns + longRuns) / minutes))} runs per minute`;
}

export function describeSearch(counts: SearchCounts): string {
  const faults = describeFaultKinds(counts);
  const versions = counts.versions ? displayText(`; server version ${counts.versions.join(' and ')}`) : '';
  if (counts.activity !== undefined) return `${describeRuns(counts)}${faults && ` (${faults})`}${versions}`;
  return `${describeRuns(counts)}, ${describeCoverageFeatures(counts)}; ${faults || 'no faults'}${versions}`;
}

function frameOf(snapshot: SearchSnapshot, columns: number): SearchFrame {
  const { done, elapsedMs, unreached, findings } = snapshot;
  const bar = { label: 'time', done, width: Math.min(60, columns - 20), text: `${Math.round(elapsedMs / 1000)} s` };
  const rows = {
    progress: describeEffort(snapshot),
    speed: describeSpeed(snapshot),
    faults: describeFaultKinds(snapshot) || 'none',
    ...(unreached.length > 0 && { coverage: `not yet reached: ${unreached.join(', ')}` }),
    ...(findings.length === 0 ? { found: 'no violations yet' } : {}),
  };
  return { bar, rows, findings };
}

export function plainSearchDisplay(write: (text: string) => void): SearchDisplay {
  let printedAtMs = 0;
  let printedRuns = '';
  return {
    update(snapshot) {
      const isSlow = snapshot.realTime || describeEffort(snapshot) === printedRuns;
      if (!isProgressDue(snapshot.elapsedMs, printedAtMs, isSlow ? slowLineEveryMs : lineEveryMs)) return;
      printedRuns = describeEffort(snapshot);
      printedAtMs = snapshot.elapsedMs;
      write(`${Math.round(printedAtMs / 1000)} s: ${printedRuns}; ${describeSpeed(snapshot)}\n`);
    },
    print: (line) => write(`${line}\n`),
    stop() {},
  };
}

export async function startSearchDisplay(stream: NodeJS.WriteStream, interactive: boolean): Promise<SearchDisplay> {
  if (!interactive) return plainSearchDisplay((text) => stream.write(text));
  const { startLiveSearch } = await import('./live-search.tsx');
  return startLiveSearch(stream, frameOf);
}
