/** Helpers for awaiting work that may be aborted or fail. */
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Awaits `work`, or rejects with the signal's reason if the signal is aborted first. In that case the work continues in
 * the background and its outcome is ignored.
 */
export async function unlessAborted<Result>(work: Promise<Result>, signal: AbortSignal | undefined): Promise<Result> {
  if (signal === undefined) return work;
  let abort = (): void => {};
  const aborted = new Promise<never>((_, reject) => {
    abort = () => reject(signal.reason);
  });
  work.catch(() => {});
  if (signal.aborted) abort();
  else signal.addEventListener('abort', abort, { once: true });
  try {
    return await Promise.race([aborted, work]);
  } finally {
    signal.removeEventListener('abort', abort);
  }
}

/** Like `Promise.all`, but waits for every promise to settle before it rejects. */
export async function settleAll<Result>(works: readonly Promise<Result>[]): Promise<Result[]> {
  try {
    return await Promise.all(works);
  } finally {
    await Promise.allSettled(works);
  }
}

/** Calls `attempt` until it resolves, at most `triesMax` times. Rejects with the last error. */
export const withRetries = <Result>(
  triesMax: number,
  pauseMs: number,
  attempt: () => Promise<Result>,
): Promise<Result> =>
  triesMax <= 1
    ? attempt()
    : attempt().catch(() => sleep(pauseMs).then(() => withRetries(triesMax - 1, pauseMs, attempt)));
