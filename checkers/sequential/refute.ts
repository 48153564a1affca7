/** Proves that a program has no legal order. */
import { NO_VALUE, type Program } from './program.ts';
import { type Contradiction, saturate } from './saturation.ts';
import { type ShouldContinue, search } from './search.ts';
import { producersOf, resolveOptionalOps } from './settle.ts';

/**
 * Returns the first required op that observes a value that nothing writes, if there is one. The program must come from
 * `resolveOptionalOps`.
 */
export function findUnwrittenRead(settled: Program): number | undefined {
  const producers = producersOf(settled);
  let first: number | undefined;
  for (const chain of settled.chains) {
    const op = chain.find((each) => settled.expects[each] !== NO_VALUE && producers[settled.expects[each]!] === 0);
    if (op !== undefined && (first === undefined || op < first)) first = op;
  }
  return first;
}

/** A proof that a program has no legal order. */
export type Proof =
  | { readonly kind: 'unwritten'; readonly op: number }
  | { readonly kind: 'cycle'; readonly contradiction: Contradiction }
  | { readonly kind: 'search' };

/** Returns a proof that `program` has no legal order, or undefined if none is found within `budget` configurations. */
export function prove(program: Program, budget: number, shouldContinue?: ShouldContinue): Proof | undefined {
  const settled = resolveOptionalOps(program);
  const op = findUnwrittenRead(settled);
  if (op !== undefined) return { kind: 'unwritten', op };
  const saturation = saturate(settled);
  if (saturation?.contradiction !== undefined) return { kind: 'cycle', contradiction: saturation.contradiction };
  const { outcome } = search(settled, saturation?.edges ?? [], budget, shouldContinue);
  return outcome === 'impossible' ? { kind: 'search' } : undefined;
}
