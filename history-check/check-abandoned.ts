/** Abandons a check that runs out of time or memory, so that it can be reported as unknown with a reason. */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

export class CheckAbandoned extends Error {
  override readonly name = 'GivenUp';
}

/**
 * Throws CheckAbandoned if heap usage exceeds `shareMax` of Node's limit, because the process would crash at the limit without
 * a verdict. `messagePrefix` starts the message. With `counted` set to `used`, garbage is collected before giving up. `all`
 * counts garbage too, which is cheaper.
 */
export function assertHeapBelow(shareMax: number, messagePrefix: string, counted: 'all' | 'used'): void {
  if (!isHeapAbove(shareMax)) return;
  if (counted === 'used') {
    collectGarbage();
    if (!isHeapAbove(shareMax)) return;
  }
  const gigabytes = (getHeapStatistics().heap_size_limit / 1e9).toFixed(1);
  throw new CheckAbandoned(
    `${messagePrefix} of Node's ${gigabytes} GB heap limit: raise it with NODE_OPTIONS=--max-old-space-size=MB`,
  );
}

/** V8's limit includes the young generation, which long-lived objects cannot use. This is its default size. */
const youngBytes = 48 * 2 ** 20;

let isHeapSmall = true;

function isHeapAbove(share: number): boolean {
  // Loading node:v8 takes longer than a short check. No limit is low enough for so small a heap.
  isHeapSmall &&= process.memoryUsage().heapUsed < youngBytes / 6;
  if (isHeapSmall) return false;
  const { used_heap_size: used, heap_size_limit: limit } = getHeapStatistics();
  return used >= Math.max(limit / 2, limit - youngBytes) * share;
}

function collectGarbage(): void {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
}

/** The time in which a search that polls the deadline can still report how far it got. */
const graceMs = 250;

/**
 * Runs a synchronous checker that may not watch the clock. Throws CheckAbandoned with `reason` if it has not returned
 * shortly after `remainingMs`.
 */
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
