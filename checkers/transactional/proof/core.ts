/** Shrinks a contradiction to a small set of transactions that has no legal order. */
import { minimize } from '../../delta-debugging.ts';
import { type Observed, type Part, partOf } from './observed.ts';
import { FOLLOWS, type Link } from './precedence.ts';
import { type Conclusion, type Contradiction, OrderSearch, type Requirements } from './search.ts';

/** The budget for a search over a small subset, in edge visits. */
const smallBudget = 2_000_000;

/** Larger sets of transactions are not shrunk. */
const shrunkMax = 400;

/** Returns whether a legal order exists, or undefined if the budget runs out. */
export function isExplained(observed: Observed, asked: Requirements): boolean | undefined {
  const { found } = new OrderSearch(observed, asked, smallBudget).decide();
  return found === 'nothing' ? undefined : found === 'order';
}

/** Returns a subset with no legal order. It is shrunk by delta debugging unless it has too many transactions. */
export function coreOf(
  observed: Observed,
  asked: Requirements,
  contradiction: Contradiction,
  conclusions: readonly Conclusion[],
): Part {
  const involved = [...involvedIn(contradiction, conclusions)].filter((t) => t < observed.length).sort((a, b) => a - b);
  const hasNoOrder = (rest: readonly number[]): boolean =>
    isExplained(partOf(observed, rest).observed, asked) === false;
  return partOf(observed, involved.length > shrunkMax ? involved : minimize(involved, hasNoOrder));
}

/** Returns the transactions in a contradiction, including those that establish the version orders it relies on. */
function involvedIn(contradiction: Contradiction, conclusions: readonly Conclusion[]): ReadonlySet<number> {
  const involved = new Set<number>();
  const told = new Set<number>();
  const open: (Contradiction | Conclusion)[] = [contradiction];
  const follow = (links: readonly Link[]): void => {
    for (const { from, to, kind, reason } of links) {
      involved.add(from);
      involved.add(to);
      if (kind !== FOLLOWS || told.has(reason)) continue;
      told.add(reason);
      open.push(conclusions[reason]!);
    }
  };
  for (let one = open.pop(); one !== undefined; one = open.pop()) {
    for (const { from, to } of one.breach ?? []) {
      involved.add(from);
      involved.add(to);
    }
    if ('overtaken' in one && one.overtaken !== undefined) {
      involved.add(one.overtaken.from);
      involved.add(one.overtaken.to);
    }
    for (const links of one.known) follow(links);
    if ('parts' in one) for (const part of one.parts ?? []) open.push(part);
    if ('circle' in one && one.circle !== undefined) follow(one.circle);
    if ('refuted' in one && one.refuted !== undefined) open.push(one.refuted);
  }
  return involved;
}
