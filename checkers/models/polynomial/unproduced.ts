/** Detects observed values that no call produced. This needs no search, even if other values repeat. */
import type { Value } from '../../../history/value.ts';
import { type Calls, CRASHED } from '../calls.ts';
import type { Decision, Words } from '../model.ts';
import { ValueNumbers } from '../value-numbers.ts';

/**
 * Finds the first call to return a value that is not initial and that no call invoked so far, including itself, writes.
 * That call is the core. Returns undefined if there is none, which is inconclusive. The model must support every call.
 * Linear time.
 */
export function findUnproduced(
  calls: Calls,
  { expects, leaves }: Words,
  isInitial: (value: Value) => boolean = () => false,
): Decision | undefined {
  const values = new ValueNumbers();
  const written = new Set<number>();
  for (const event of calls.events) {
    const call = event >>> 1;
    if ((event & 1) === 0) {
      const value = leaves!(calls, call);
      if (value !== undefined) written.add(values.of(value));
      continue;
    }
    const value = calls.fate[call] === CRASHED ? undefined : expects!(calls, call);
    if (value === undefined || isInitial(value) || written.has(values.of(value))) continue;
    return { linearizable: false, core: [call] };
  }
  return undefined;
}
