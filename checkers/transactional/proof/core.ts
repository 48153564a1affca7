/** The few transactions that no order explains, out of many. */
import { type Observed, type Part, partOf } from './observed.ts';
import { FOLLOWS, type Link } from './precedence.ts';
import { type Asked, type Conclusion, type Contradiction, OrderSearch } from './search.ts';

/** What a search among a few transactions may cost. */
const smallBudget = 2_000_000;

/** Out of more transactions none is left out one by one. */
const shrunkMax = 400;

/** Whether an order explains what was observed; undefined where the budget does not tell. */
export function isExplained(observed: Observed, asked: Asked): boolean | undefined {
  const { found } = new OrderSearch(observed, asked, smallBudget).decide();
  return found === 'nothing' ? undefined : found === 'order';
}

/** A part that no order explains, and that some order does without any of its transactions, where there are not too many. */
export function coreOf(
  observed: Observed,
  asked: Asked,
  contradiction: Contradiction,
  conclusions: readonly Conclusion[],
): Part {
  let some = [...involvedIn(contradiction, conclusions)].filter((t) => t < observed.length).sort((a, b) => a - b);
  // Halves, then quarters, down to one by one.
  for (let size = some.length >> 1; size >= 1 && some.length <= shrunkMax; size >>= 1) {
    for (let at = 0; at < some.length; ) {
      const rest = [...some.slice(0, at), ...some.slice(at + size)];
      if (rest.length > 0 && isExplained(partOf(observed, rest).observed, asked) === false) some = rest;
      else at += size;
    }
  }
  return partOf(observed, some);
}

/** All transactions that a contradiction speaks of, with those that show the orders of versions it rests on. */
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
