/** The retries of `eventually`, and its options. */
import { setTimeout as sleep } from 'node:timers/promises';
import { displayMs } from '../../history/display.ts';
import { describeError, withTimeout } from '../with-timeout.ts';
import { isTestError, StillFailing, TestError } from './errors.ts';
import type { RequestWatch } from './request-watch.ts';

const firstRetryMs = 10;
const retryMsMax = 4000;
/** The next call of the check starts after this long, even if the previous one has not returned. */
const callMsMax = 30_000;

class CallTimedOut extends Error {}

export interface EventuallyOptions {
  readonly withinMs: number | undefined;
  /** The options that do not exist, with their values. */
  readonly unknown: readonly (readonly [name: string, value: unknown])[];
}

/** Throws a TestError if `withinMs` is not a duration. */
export function readEventuallyOptions(options: unknown): EventuallyOptions {
  if (options !== undefined && typeof options !== 'object')
    return { withinMs: undefined, unknown: [[String(options), options]] };
  const { withinMs, ...others } = (options ?? {}) as Record<string, unknown>;
  const unknown = Object.entries(others);
  if (withinMs === undefined || withinMs === null) return { withinMs: undefined, unknown };
  if (Number.isNaN(Number(withinMs)))
    throw new TestError(`withinMs must be a number of milliseconds, got ${String(withinMs)}`);
  return { withinMs: Number(withinMs), unknown };
}

/** Returns the name of an unknown option by which the user may have meant to wait longer than `waitedMs`. */
export function ignoredLimitOf({ withinMs, unknown }: EventuallyOptions, waitedMs: number): string | undefined {
  if (withinMs !== undefined) return undefined;
  return unknown.find(([name, value]) => Number(value) > waitedMs || /^within/i.test(name))?.[0];
}

/** Calls `check` until it does not throw. Throws a StillFailing after `withinMs`, unless the test itself is wrong. */
export async function retry<Result>(
  check: () => Result | Promise<Result>,
  withinMs: number,
  requests: RequestWatch,
  signal: AbortSignal,
): Promise<Result> {
  const endMs = performance.now() + withinMs;
  // A slow call may still succeed after the next one has started.
  let succeed = (_: Result): void => {};
  const success = new Promise<Result>((resolve) => (succeed = resolve));
  const call = async (): Promise<Result> => {
    succeed(await check());
    return success;
  };
  let hasSlowCall = false;
  for (let waitMs = firstRetryMs; ; waitMs = Math.min(2 * waitMs, retryMsMax)) {
    // A slow call may have read the state long before the deadline, so the last one must start after it.
    const isLast = performance.now() >= endMs;
    try {
      return await withTimeout(
        callMsMax,
        () => Promise.race([success, call()]),
        () => new CallTimedOut(),
      );
    } catch (error) {
      if (isTestError(error)) throw error;
      if (isLast) throw error instanceof CallTimedOut ? hangOf(requests, withinMs) : stillFailing(error, withinMs);
      hasSlowCall ||= error instanceof CallTimedOut;
    } finally {
      if (hasSlowCall) requests.abandonAll();
    }
    await sleep(Math.max(0, Math.min(waitMs, endMs - performance.now())), undefined, { signal });
  }
}

const stillFailing = (error: unknown, withinMs: number): Error =>
  new StillFailing(`${describeError(error).trim()} (still failing after ${displayMs(withinMs)} of retries)`, error);

/** A check that does not return is the service's failure, unless it demonstrably waits for something else. */
function hangOf(requests: RequestWatch, withinMs: number): Error {
  const stuck = requests.stuckFor(callMsMax / 2);
  if (stuck !== undefined) return stillFailing(`${stuck.text} hangs`, withinMs);
  const message = `the check of eventually did not return within ${displayMs(callMsMax)}`;
  const last = requests.requests.findLast(({ endNs }) => endNs !== undefined);
  const isPolling = last !== undefined && requests.ageMsOf(last) < callMsMax / 2;
  if (isPolling || requests.hasOtherTraffic) return stillFailing(message, withinMs);
  return new TestError(`${message}, and it was not waiting for a request`);
}
