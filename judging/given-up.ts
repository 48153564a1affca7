/** Where time or memory does not suffice: the verdict is unknown, and says why. */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

export class GivenUp extends Error {
  override readonly name = 'GivenUp';
}

/**
 * Throws GivenUp once `what` leaves less than a share of the memory that Node allows: beyond its limit the process
 * would end without a word. `counted`: whether what nobody uses any more counts too, which costs nothing to find out.
 */
export function leaveMemory(shareMax: number, what: string, counted: 'all' | 'used'): void {
  if (!isTaken(shareMax)) return;
  if (counted === 'used') {
    collectGarbage();
    if (!isTaken(shareMax)) return;
  }
  const gigabytes = (getHeapStatistics().heap_size_limit / 1e9).toFixed(1);
  throw new GivenUp(
    `${what} of the ${gigabytes} GB that Node allows: NODE_OPTIONS=--max-old-space-size=MB allows more`,
  );
}

/** V8's limit includes the young generation, which long-lived objects cannot use. This is its default size. */
const youngBytes = 48 * 2 ** 20;

function isTaken(share: number): boolean {
  const { used_heap_size: used, heap_size_limit: limit } = getHeapStatistics();
  return used >= Math.max(limit / 2, limit - youngBytes) * share;
}

function collectGarbage(): void {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
}
