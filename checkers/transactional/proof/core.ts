/** Shrinks a contradiction to a small set of transactions that has no legal order. */
import { minimize } from '../../delta-debugging.ts';
import { type Observed, partOf, type Subhistory } from './observed.ts';
import { INFERRED, type Link } from './precedence.ts';
import { type Contradiction, type Justification, OrderSearch, type Requirements } from './search.ts';

/** The budget for a search over a small subset, in edge visits. */
const smallBudget = 2_000_000;

/** Larger sets of transactions are not shrunk. */
const shrinkableMax = 400;

/** Returns whether a legal order exists, or undefined if the budget runs out. */
export function hasLegalOrder(observed: Observed, requirements: Requirements): boolean | undefined {
  const { found } = new OrderSearch(observed, requirements, smallBudget).decide();
  return found === 'nothing' ? undefined : found === 'order';
}

/** Returns a subset with no legal order. It is shrunk by delta debugging unless it has too many transactions. */
export function coreOf(
  observed: Observed,
  requirements: Requirements,
  contradiction: Contradiction,
  conclusions: readonly Justification[],
): Subhistory {
  const involved = [...involvedIn(contradiction, conclusions)].filter((t) => t < observed.length).sort((a, b) => a - b);
  const hasNoOrder = (rest: readonly number[]): boolean =>
    hasLegalOrder(partOf(observed, rest).observed, requirements) === false;
  return partOf(observed, involved.length > shrinkableMax ? involved : minimize(involved, hasNoOrder));
}

/** Returns the transactions in a contradiction, including those that establish the version orders it relies on. */
function involvedIn(contradiction: Contradiction, conclusions: readonly Justification[]): ReadonlySet<number> {
  const involved = new Set<number>();
  const visited = new Set<number>();
  const pending: (Contradiction | Justification)[] = [contradiction];
  const addLinks = (links: readonly Link[]): void => {
    for (const { from, to, kind, reason } of links) {
      involved.add(from);
      involved.add(to);
      if (kind !== INFERRED || visited.has(reason)) continue;
      visited.add(reason);
      pending.push(conclusions[reason]!);
    }
  };
  for (let one = pending.pop(); one !== undefined; one = pending.pop()) {
    for (const { from, to } of one.violation ?? []) {
      involved.add(from);
      involved.add(to);
    }
    if ('antiDependency' in one && one.antiDependency !== undefined) {
      involved.add(one.antiDependency.from);
      involved.add(one.antiDependency.to);
    }
    for (const links of one.known) addLinks(links);
    if ('parts' in one) for (const part of one.parts ?? []) pending.push(part);
    if ('cycleLinks' in one && one.cycleLinks !== undefined) addLinks(one.cycleLinks);
    if ('refuted' in one && one.refuted !== undefined) pending.push(one.refuted);
  }
  return involved;
}
