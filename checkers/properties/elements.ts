/** Helpers for reporting the elements of sets and queues. */
import { formatValue, type Json, toJson, type Value } from '../../history/value.ts';
import { formatWhen } from '../event-times.ts';
import type { ObjectCalls } from './object-checker.ts';

const listedMax = 100;

/** Converts the first `listedMax` elements to JSON. Verdicts report the full count in a separate field. */
export const listedElements = (elements: readonly Value[]): readonly Json[] => elements.slice(0, listedMax).map(toJson);

/**
 * Explains an element that no successful op inserted, as `no client tried to add it`, `its add failed at 2.1 s`, or
 * `its add at 1.2 s was on another key, 3`, and returns the relevant lines. The last has its own variant of the finding.
 */
export function originOf(
  { history, key, failed }: ObjectCalls,
  f: string,
  element: Value,
): { readonly clause: string; readonly lines: readonly number[]; readonly variant?: string } {
  const line = failed.find(f, key, element);
  if (line !== undefined) {
    const completion = history.completionOf(line);
    return { clause: `its ${f} failed ${formatWhen(history, completion)}`, lines: [line, completion] };
  }
  const otherKeyLine = history.keys.length > 1 ? failed.findOnAnyKey(f, element) : undefined;
  if (otherKeyLine === undefined) return { clause: `no client tried to ${f} it`, lines: [] };
  return {
    clause: `its ${f} ${formatWhen(history, otherKeyLine)} was on another key, ${formatValue(history.key(otherKeyLine) ?? null)}`,
    lines: [otherKeyLine, history.completionOf(otherKeyLine)],
    variant: 'read-of-an-element-of-another-key',
  };
}
