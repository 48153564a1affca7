/** Stops a synchronous checker that does not watch the clock, such as a linear one or a user's own. */
import { runInNewContext } from 'node:vm';
import { CheckAbandoned } from './check-abandoned.ts';

/** The time in which a search that polls the deadline can still report how far it got. */
const graceMs = 250;

/** Runs `work`. Throws CheckAbandoned with `reason` if it has not returned shortly after `remainingMs`. */
export function withinTime<Result>(remainingMs: number, reason: string, work: () => Result): Result {
  if (remainingMs === Number.POSITIVE_INFINITY) return work();
  try {
    return runInNewContext('work()', { work }, { timeout: Math.ceil(Math.max(0, remainingMs)) + graceMs });
  } catch (error) {
    throw (error as NodeJS.ErrnoException | null)?.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT'
      ? new CheckAbandoned(reason)
      : error;
  }
}
