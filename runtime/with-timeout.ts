/** Calls a target's callbacks with a timeout, because their promises may never settle. */

import { isError } from '../harness/diagnostics/any-realm.ts';

/** Calls `call`. If it has not settled after `limitMs`, aborts its signal and rejects. */
export async function withTimeout<Answer>(
  limitMs: number,
  call: (signal: AbortSignal) => Promise<Answer>,
  timeoutError = (): Error => new Error(`no answer within ${limitMs / 1000} s`),
): Promise<Answer> {
  const controller = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const timedOut = new Promise<never>((_, reject) => {
    timer = setTimeout(() => {
      controller.abort();
      reject(timeoutError());
    }, limitMs);
  });
  try {
    return await Promise.race([call(controller.signal), timedOut]);
  } finally {
    clearTimeout(timer);
  }
}

/** Formats an error with its chain of causes, as in `fetch failed: read ECONNRESET`. */
export function describeError(error: unknown): string {
  if (!isError(error)) return String(error);
  const text = error.message || (error as NodeJS.ErrnoException).code || error.name;
  return error.cause === undefined ? text : `${text}: ${describeError(error.cause)}`;
}
