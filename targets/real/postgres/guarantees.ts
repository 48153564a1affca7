/** The guarantees of a single PostgreSQL server at each isolation level. */
import type { Guarantee } from '../../../node-contract/system.ts';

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

const notPromised: Readonly<Record<string, readonly string[]>> = {
  'repeatable-read': [...transactionCheckers, ...predicateCheckers],
  'read-committed': [...transactionCheckers, ...predicateCheckers, ...snapshotCheckers],
};

const reasons: Readonly<Record<string, string>> = {
  'repeatable-read': 'repeatable read is snapshot isolation: transactions may miss each other’s writes (G2)',
  'read-committed': 'at read committed each statement sees its own snapshot',
};

/**
 * Returns the guarantees at an isolation level.
 *
 * @param otherwise the conditions for properties that the isolation level provides.
 */
export function promisesAt(
  { isolation = 'serializable' }: Readonly<Record<string, string>>,
  otherwise: Omit<Guarantee, 'property'>,
): readonly Guarantee[] {
  const without = notPromised[isolation] ?? [];
  // Use the strong variant, because a lost write looks like an old snapshot, which only real-time order rules out.
  const model = isolation === 'repeatable-read' ? 'strong-snapshot-isolation' : isolation;
  const still = { model, under: otherwise.under };
  return [...transactionCheckers, ...predicateCheckers, ...snapshotCheckers, ...statementCheckers].map((property) =>
    without.includes(property)
      ? {
          property,
          under: 'never',
          except: reasons[isolation] as string,
          ...(transactionCheckers.includes(property) && { still }),
        }
      : { property, ...otherwise },
  );
}
