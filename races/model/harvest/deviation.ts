/** Decides whether a harvested request behaves in the simulator as it did in its test. */

import { displayList } from '../../../history/display.ts';
import type { HarvestedRequest } from './harvest.ts';

const namesShownMax = 3;

/** Tests usually keep their sessions elsewhere than production does. */
export const isOfSessions = (table: string): boolean => /session/i.test(table);

/** A harvested request's behaviour in the simulator. */
interface Replayed {
  readonly status: number | undefined;
  readonly writes: readonly string[];
  /** The tasks that it has added to well-known queues. */
  readonly tasks: readonly string[];
}

/** Returns the tables that a request has written only in its test. */
export const missingWrites = ({ writes }: HarvestedRequest, written: readonly string[]): readonly string[] =>
  writes.filter((table) => !written.includes(table) && !isOfSessions(table));

const listOf = (names: readonly string[]): string => displayList(names.slice(0, namesShownMax));

/**
 * Returns a clause, or undefined if the request has got the same status as in its test, and has either written the same tables or
 * left a task to a worker.
 */
export function deviationFromTest(
  expected: HarvestedRequest,
  { status, writes, tasks }: Replayed,
  hasWorkers: boolean,
): string | undefined {
  if (status !== expected.status) return `got ${status ?? 'no reply'} instead of ${expected.status}`;
  const missing = missingWrites(expected, writes);
  if (missing.length === 0 && writes.length > 0) return undefined;
  const difference = `did not write ${listOf(missing) || 'anything'}`;
  if (tasks.length === 0) return difference;
  // The task may be due later. If it never changes anything, the search lists it as untested.
  if (hasWorkers) return undefined;
  return `${difference}; it enqueued ${listOf(tasks)}, but the target has no worker role`;
}
