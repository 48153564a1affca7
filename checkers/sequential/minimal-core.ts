/** Shrinks a program that has no legal order to a small conflicting set of ops. */
import { minimize } from '../delta-debugging.ts';
import { groupBy } from '../group-by.ts';
import { NO_VALUE, type Part, type Program, partOf, standalonePartOf } from './program.ts';
import { prove } from './refute.ts';

/** The search budget, in configurations, for testing one subset. */
const subsetBudget = 2_000;

/** The number of subsets to test before settling for the best result so far. */
const subsetsMax = 400;

/**
 * Returns ops, in ascending order, that contradict each other even if every other op may take effect at any time or
 * never. They come from `candidates` and from the ops that prove that an indeterminate candidate took effect. The
 * result is minimal unless the budget runs out.
 */
export function conflictOf(program: Program, candidates: readonly number[]): number[] {
  const infers = program.objects.some(({ compileAgain }) => compileAgain !== undefined);
  // An object's initial value may have been inferred from ops that are not candidates.
  if (infers) return minimalSubset(program, opsOnSameObjects(program, candidates));
  const all = withObservers(program, candidates);
  const letOff = helpfulOps(program, all);
  const contradicts = (held: readonly number[]): boolean => {
    const isHeld = new Set(held);
    const free = letOff.filter((op) => !isHeld.has(op));
    return isImpossible(partOf(program, held, free));
  };
  return shrink(all, contradicts);
}

/** Returns every op on the objects that `ops` touch, in ascending order. */
function opsOnSameObjects({ object }: Program, ops: readonly number[]): number[] {
  const touched = new Set(ops.map((op) => object[op]!));
  return [...object.keys()].filter((op) => touched.has(object[op]!));
}

/**
 * Returns `ops` plus an observer of each optional op's value, transitively until the observer is a required op. The
 * result is in ascending order.
 */
function withObservers({ optional, expects, leaves, length }: Program, ops: readonly number[]): number[] {
  const isOptional = new Uint8Array(length);
  for (const { op } of optional) isOptional[op] = 1;
  const lookerAt = new Map<number, number>();
  for (let op = 0; op < length; op++) {
    const known = lookerAt.get(expects[op]!);
    if (expects[op] !== NO_VALUE && (known === undefined || isOptional[known] === 1)) lookerAt.set(expects[op]!, op);
  }
  const all = new Set(ops);
  for (const op of all) {
    const looker = isOptional[op] === 1 ? lookerAt.get(leaves[op]!) : undefined;
    if (looker !== undefined) all.add(looker);
  }
  return [...all].sort((a, b) => a - b);
}

/**
 * Returns a subset of `candidates`, in ascending order, that has no legal order as a standalone program, but has one if
 * any single op is removed.
 */
export function minimalSubset(program: Program, candidates: readonly number[]): number[] {
  return shrink(candidates, (held) => isImpossible(standalonePartOf(program, held)));
}

const isImpossible = ({ program }: Part): boolean => prove(program, subsetBudget) !== undefined;

/**
 * Returns the ops that could help explain the candidates: the writers of the values that they expect, transitively.
 * Each candidate needs at most one writer, so the number of identical writers is capped by the number of candidates.
 * For an object that is not a register or has refused ops, returns every op that modifies it.
 */
export function helpfulOps(program: Program, candidates: readonly number[]): number[] {
  const { objects, object, op, expects, leaves, length } = program;
  const leaving = groupBy(leaves.keys(), (one) => leaves[one]!);
  const touched = new Set(candidates.map((one) => object[one]!));
  const useful = new Set<number>();
  const counts = new Map<string, number>();
  const use = (one: number): void => {
    const name = `${object[one]} ${op[one]}`;
    const count = counts.get(name) ?? 0;
    if (count > candidates.length && !objects[object[one]!]!.isWatched) return;
    counts.set(name, count + 1);
    useful.add(one);
    open.push(expects[one]!);
  };
  const open = candidates.map((one) => expects[one]!);
  for (let one = 0; one < length; one++) {
    const { isWatched, automaton } = objects[object[one]!]!;
    if (isWatched && touched.has(object[one]!) && !automaton.readOnly(op[one]!)) use(one);
  }
  const seen = new Set<number>([NO_VALUE]);
  for (let value = open.pop(); value !== undefined; value = open.pop()) {
    if (seen.has(value)) continue;
    seen.add(value);
    for (const one of leaving.get(value) ?? []) if (!useful.has(one)) use(one);
  }
  return [...useful].sort((a, b) => a - b);
}

/** Minimizes `ops` by testing at most `subsetsMax` subsets. */
function shrink(ops: readonly number[], isStillImpossible: (rest: readonly number[]) => boolean): number[] {
  let tested = 0;
  return minimize(ops, (rest) => tested++ < subsetsMax && isStillImpossible(rest));
}
