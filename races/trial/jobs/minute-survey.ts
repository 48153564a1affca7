/**
 * Finds the scheduled work that no pending timer announces, by waking nodes at every full minute of a day. A scheduler may check the
 * clock every second, and an event loop shows only its earliest timer. The databases stay frozen unless a node sends something.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { getOrInsert } from '../../../checkers/group-by.ts';
import { defaultRole } from '../../../runtime/cluster/addresses.ts';
import { workOf } from '../../model/jobs.ts';
import type { TrialReport } from '../../model/trial.ts';
import type { TrialSetting } from '../setting.ts';
import { StatementWatch, settling } from '../statement-watch.ts';
import { Freezer } from './freezer.ts';
import { minuteMs, minutesPerDay, stopsOf } from './regular-stops.ts';

/** The time in which a job that is due opens a connection or sends a statement. */
const reactionMs = 50;

export async function surveyMinutes(
  setting: TrialSetting,
  roles: readonly string[],
): Promise<NonNullable<TrialReport['surveyed']>> {
  const watch = new StatementWatch(setting);
  await watch.start();
  const freezer = new Freezer(setting);
  const candidates = freezer.nodes.filter((each) => !freezer.watchdogs.includes(each));
  const nodes = roles.flatMap((wanted) => candidates.find(({ role = defaultRole }) => role === wanted)?.node ?? []);
  if (nodes.length === 0) return [];
  const countSent = (): number => nodes.reduce((sum, node) => sum + setting.scope.programsOf!(node).sentSegments, 0);
  const minutesByWork = new Map<string, number[]>();
  for (const stopMs of stopsOf([[minutesPerDay, minuteMs]], Date.now())) {
    await freezer.freezeUntil(stopMs + 1);
    const sentBefore = countSent();
    watch.statements.length = 0;
    for (const node of nodes) freezer.thaw(node);
    await sleep(reactionMs);
    if (countSent() === sentBefore) continue;
    for (const { node } of freezer.databases) freezer.thaw(node);
    await sleep(settling.quietMs);
    for (const work of new Set(watch.statements.flatMap((statement) => workOf(statement) ?? [])))
      getOrInsert(minutesByWork, work, () => []).push((stopMs / minuteMs) % minutesPerDay);
  }
  freezer.thawAll();
  return [...minutesByWork];
}
