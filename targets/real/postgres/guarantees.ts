/** The guarantees of a single PostgreSQL server at each isolation level. */

import type { Guarantee } from '../../../node-contract/system.ts';
import { never, type Options, type Terms } from '../guarantees.ts';

const transactionCheckers = ['list-append', 'rw-register'];
/** Checkers of transactions that decide by a predicate, which only serializability protects. */
export const predicateCheckers = ['write-skew', 'monotonic'];
const snapshotCheckers = ['long-fork', 'bank'];
const statementCheckers = [
  'linearizable',
  'causal',
  'set',
  'set-full',
  'causal-reverse',
  'counter',
  'eventual-counter',
  'final-reads',
  'sequential',
];

/** The properties that each weaker isolation level lacks, and the reason. */
const weakerLevels: Readonly<Record<string, { readonly lacks: readonly string[]; readonly terms: Terms }>> = {
  'repeatable-read': {
    lacks: [...transactionCheckers, ...predicateCheckers],
    terms: never('repeatable read is snapshot isolation: transactions may miss each other’s writes (G2)'),
  },
  'read-committed': {
    lacks: [...transactionCheckers, ...predicateCheckers, ...snapshotCheckers],
    terms: never('at read committed each statement sees its own snapshot'),
  },
};

/**
 * Returns the guarantees at an isolation level.
 *
 * @param baseTerms the conditions for properties that the isolation level provides.
 */
export function guaranteesAt({ isolation = 'serializable' }: Options, baseTerms: Terms): readonly Guarantee[] {
  const level = weakerLevels[isolation];
  // Use the strong variant, because a lost write looks like an old snapshot, which only real-time order rules out.
  const model = isolation === 'repeatable-read' ? 'strong-snapshot-isolation' : isolation;
  const still = { model, under: baseTerms.under };
  return [...transactionCheckers, ...predicateCheckers, ...snapshotCheckers, ...statementCheckers].map((property) =>
    level?.lacks.includes(property)
      ? { property, ...level.terms, ...(transactionCheckers.includes(property) && { still }) }
      : { property, ...baseTerms },
  );
}
