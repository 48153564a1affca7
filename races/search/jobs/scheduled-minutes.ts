/** Finds the minutes at which skipped time must stop for the work that a watch has missed. */

import { groupBy } from '../../../checkers/group-by.ts';
import type { RecordedTest } from '../recorded-test.ts';
import { needsColdRuns } from '../test-requests.ts';
import { Untestable } from '../trials.ts';
import type { WatchedRequest } from './test-jobs.ts';

const firstOfEachHour = (minutes: readonly number[]): readonly number[] =>
  [...groupBy(minutes, (minute) => Math.floor(minute / 60)).values()].map(([first]) => first!);

/** A role that polls every few seconds would do so at each minute of the survey, so it only has the gap `skipped-timers`. */
export async function findScheduledMinutes(
  { trials, requests, background, plainPollers, gaps }: RecordedTest,
  { trigger: { position, name }, activity: { skippedTimers, bursts, tasks } }: WatchedRequest,
): Promise<readonly number[]> {
  const roles = skippedTimers?.opaque.filter((role) => !plainPollers.includes(role)) ?? [];
  if (roles.length === 0) return [];
  const sites = bursts.flatMap(({ statements }) => statements.map(({ site }) => site));
  const known = new Set([...background.sites, ...sites, ...tasks.map((task) => task.name)]);
  try {
    const script = { type: 'survey', roles } as const;
    const surveyed = await trials.survey({ position, name, script, background, isCold: needsColdRuns(requests) });
    return [...new Set(surveyed.flatMap(([work, minutes]) => (known.has(work) ? [] : firstOfEachHour(minutes))))];
  } catch (error) {
    if (!(error instanceof Untestable)) throw error;
    gaps.add('unwatched-requests', [`${name} (${error.message})`]);
    return [];
  }
}
