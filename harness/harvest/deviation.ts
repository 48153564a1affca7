/** Decides whether a harvested request behaves in the simulator as it did in its test. */

import { displayList } from '../../history/display.ts';
import type { HarvestedRequest } from './harvest.ts';

const namesShownMax = 3;

/** Tests usually keep their sessions elsewhere than production does. */
export const isOfSessions = (table: string): boolean => /session/i.test(table);

/** Returns a clause, or undefined if the request has got the same status and has written every table that it wrote in its test. */
export function deviationFromTest(
  { status, writes, mocks }: HarvestedRequest,
  actual: { readonly status: number | undefined; readonly writes: readonly string[] },
): string | undefined {
  const missing = writes.filter((table) => !actual.writes.includes(table) && !isOfSessions(table));
  if (actual.status === status && missing.length === 0 && actual.writes.length > 0) return undefined;
  const difference =
    actual.status === status
      ? `did not write ${displayList(missing.slice(0, namesShownMax)) || 'anything'}`
      : `got ${actual.status ?? 'no reply'} instead of ${status}`;
  return mocks.length === 0
    ? difference
    : `${difference}, and its test mocks ${displayList(mocks.slice(0, namesShownMax))}`;
}
