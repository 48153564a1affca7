/**
 * Runs a harvested case at the time of its test, when its tokens had not expired, or to which the test had moved its clock. Only a case
 * that needs this gets it, because the clocks of its boots can then differ by only a second, which shows fewer of the values that follow them.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { HarvestedCase } from '../../model/harvest/harvest.ts';
import type { RecordedRequest } from '../../model/trial.ts';
import type { TrialSetting } from '../setting.ts';

const clockShiftMsMax = 1300;

/** A test whose clock is further from the end of its suite has set that clock. */
const movedClockMsMin = 3_600_000;

/** A case is loaded in a pause of the application, which a database measures on its wall clock. A step hides the recent statements. */
const afterStepMs = 50;

/** The simulated clocks cannot show a time before 1970, and their microseconds must stay exact. */
const plausibleMs = { min: Date.UTC(1971, 0), max: Date.UTC(2200, 0) };

/** Returns the time of the latest request of the case's test, because that request's token must not come from the future. */
export function ownTimeOf({ requests }: HarvestedCase<unknown>): number | undefined {
  const latestMs = Math.max(
    ...requests.flatMap(({ test, timeMs }) => (test === requests[0]!.test ? (timeMs ?? []) : [])),
  );
  return latestMs >= plausibleMs.min && latestMs <= plausibleMs.max ? Math.ceil(latestMs) : undefined;
}

/** Such a case may replay at any time, but its rows count towards a limit per day, for example, only at its own. */
export const hasMovedClock = (harvested: HarvestedCase<unknown>, suiteEndMs: number): boolean =>
  Math.abs((ownTimeOf(harvested) ?? suiteEndMs) - suiteEndMs) > movedClockMsMin;

/** An experiment never returns from the `work` of its own case, so it keeps that time. */
export async function atOwnTime<Result>(
  harvested: HarvestedCase<unknown>,
  { scope, trial }: TrialSetting,
  work: () => Promise<Result>,
): Promise<Result> {
  const deltaMs = ownTimeOf(harvested)! + Math.min(trial.clockShiftMs ?? 0, clockShiftMsMax) - Date.now();
  const step = async (stepMs: number): Promise<void> => {
    scope.stepClocks?.(stepMs);
    await sleep(afterStepMs);
  };
  await step(deltaMs);
  try {
    return await work();
  } finally {
    await step(-deltaMs);
  }
}

const deviatingOf = (attempt: readonly RecordedRequest[]): readonly RecordedRequest[] =>
  attempt.filter(({ origin }) => origin?.deviation !== undefined);

/** A request without a reply has ended or blocked the server, which is too costly to repeat. */
export const mayNeedOtherTime = (attempt: readonly RecordedRequest[]): boolean =>
  deviatingOf(attempt).length > 0 && attempt.every(({ reply }) => reply.status !== undefined);

/** If only the login has improved, the later failure is still the one that the user must see. */
export function isImprovement(before: readonly RecordedRequest[], after: readonly RecordedRequest[]): boolean {
  const [earlier, later] = [deviatingOf(before), deviatingOf(after)];
  if (earlier.length !== later.length) return later.length < earlier.length;
  return earlier[0]?.reply.status === 401 && later[0]?.reply.status !== 401;
}
