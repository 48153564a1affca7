/** A run with its outcome, and the simpler forms of it that repeat in the same way. */
import { placeNameOf } from '../../harness/recording/code-places.ts';
import type { Stall, TestOutcome, TestRun } from '../model/test-run.ts';

export interface FinishedRun {
  readonly run: TestRun;
  readonly outcome: TestOutcome;
}

/** Returns the run with only the stalls that have fired, which repeats in the same way. */
export function withFiredStalls({ run, outcome }: FinishedRun): FinishedRun {
  const isTimed = run.stalls.some(({ until }, index) => until !== undefined && outcome.hits[index]! > 0);
  const stalls = run.stalls.flatMap((stall, index) => {
    // It may have fired in the run that timed the others.
    if (isTimed && stall.until === undefined) return stall;
    return outcome.hits[index]! > 0 ? { ...stall, count: outcome.hits[index]! } : [];
  });
  return { run: { ...run, stalls }, outcome: { ...outcome, hits: stalls.map(({ count }) => count) } };
}

/** Whether a stall has ended without the visit that it names. */
export const hasFalseOverlap = ({ outcome: { periods = {} } }: FinishedRun): boolean =>
  Object.values(periods).some(({ hasVisit }) => !hasVisit);

/** Gives the stalls times instead of their `until`, if one of those did not happen during its stall. */
export function withoutFalseOverlap(finished: FinishedRun): FinishedRun {
  if (!hasFalseOverlap(finished)) return finished;
  const {
    run,
    outcome: { periods = {}, ...outcome },
  } = withFiredStalls(finished);
  const stalls = run.stalls.map(({ until, ...stall }): Stall => {
    if (until === undefined) return stall;
    const { armedMs, fromMs, toMs } = periods[placeNameOf(stall.place)]!;
    return { ...stall, ...(armedMs > 0 && { afterMs: armedMs }), timeMs: Number((toMs - fromMs).toFixed(6)) };
  });
  return { run: { ...run, stalls }, outcome };
}
