import type { Verb } from '../../harness/recording/decoded-request.ts';

/** The data that a request uses, as far as the request itself shows. */
export interface Footprint {
  /** If a string has several statements, this is the verb of the first that writes. */
  readonly verb: Verb;
  /** Tables, patterns of keys, functions such as `transfer()`, and other services. */
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  /** Set for a DELETE without a condition, for TRUNCATE, FLUSHDB, and FLUSHALL, and for a DROP of tables. */
  readonly empties?: 'delete' | 'truncate' | 'drop';
  /** Set if a string has several statements. */
  readonly hasSeveral?: true;
  /** Set if only the receiver is known, as for a database that the target has not declared. */
  readonly isOpaque?: true;
}

export type Resources = Pick<Footprint, 'reads' | 'writes'>;

export const withoutResources = (verb: Verb): Footprint => ({ verb, reads: [], writes: [] });

export const resourcesOf = (all: readonly Resources[]): Resources => ({
  reads: [...new Set(all.flatMap(({ reads }) => reads))],
  writes: [...new Set(all.flatMap(({ writes }) => writes))],
});

/** Returns the footprint of statements that are sent together. */
export function combined(parts: readonly Footprint[]): Footprint {
  if (parts.length <= 1) return parts[0] ?? withoutResources('other');
  const main = parts.find(({ writes }) => writes.length > 0) ?? parts.find(({ reads }) => reads.length > 0);
  const empties = (['truncate', 'drop', 'delete'] as const).find((way) => parts.some((part) => part.empties === way));
  return { verb: (main ?? parts.at(-1)!).verb, ...resourcesOf(parts), ...(empties && { empties }), hasSeveral: true };
}
