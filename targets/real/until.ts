import { setTimeout as sleep } from 'node:timers/promises';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';

const pollMs = 200;

/**
 * Polls `condition` until it returns true. A rejection counts as false, except that a `SpecError` is rethrown.
 *
 * @param failure what has not happened after `withinMs`. The error adds the time limit and the last rejection.
 */
export async function until(
  condition: (signal: AbortSignal) => Promise<boolean>,
  withinMs: number,
  failure: string,
): Promise<void> {
  const signal = AbortSignal.timeout(withinMs);
  let reason = '';
  const notYet = (error: unknown): false => {
    if (error instanceof SpecError) throw error;
    if (!signal.aborted) reason = `; the last error was: ${(error as Error).message}`;
    return false;
  };
  while (!(await condition(signal).catch(notYet))) {
    if (signal.aborted) throw new Error(`${failure} within ${withinMs / 1000} s${reason}`);
    await sleep(pollMs);
  }
}
