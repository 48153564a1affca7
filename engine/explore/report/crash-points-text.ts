/** Describes the crash points of a search for the terminal and the page. */

import type { CrashPointCoverage } from '../../../explore/strategies/crash-points/crash-points.ts';
import { displayCount, plural } from '../../../history/display.ts';

type Points = readonly CrashPointCoverage[];

const contextTexts: Readonly<Record<CrashPointCoverage['context'], string>> = {
  load: 'under load',
  'rare work': 'in rare work',
  start: 'in a start',
  recovery: 'in the recovery from a crash',
};

const crashNames: Readonly<Record<string, string>> = { kill: 'a kill', 'lose-unfsynced': 'a power failure' };

export const describeCrashes = (crashes: readonly string[]): string =>
  crashes.map((crash) => crashNames[crash] ?? crash).join(' and ') || 'none';

/** Returns a phrase such as `a kill and a power failure at 12 of 30 crash points`, or nothing if there is no point. */
export function describeTriedPoints(points: Points = []): string {
  const tried = points.filter(({ isTried }) => isTried);
  if (points.length === 0) return '';
  const all = plural(points.length, 'crash point');
  if (tried[0] === undefined) return `no complete test of any of ${all}`;
  // Some workloads or settings may tolerate only kills.
  const common = tried[0].crashes.filter((crash) => tried.every(({ crashes }) => crashes.includes(crash)));
  return `${describeCrashes(common)} at ${displayCount(tried.length)} of ${all}`;
}

export function describeContext({ context, situation, after, afterLog }: CrashPointCoverage): string {
  const clauses = [
    contextTexts[context],
    situation !== undefined && `in the situation "${situation}"`,
    after !== undefined && `after ${after}`,
    afterLog !== undefined && `after the log line "${afterLog}"`,
  ];
  return clauses.filter(Boolean).join(', ');
}
