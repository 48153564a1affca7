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
  const infersInitial = program.objects.some(({ recompile }) => recompile !== undefined);
  // An object's initial value may have been inferred from ops that are not candidates.
  if (infersInitial) return minimalSubset(program, opsOnSameObjects(program, candidates));
  const closure = withObservers(program, candidates);
  const optionalOps = helpfulOps(program, closure);
  const contradicts = (required: readonly number[]): boolean => {
    const requiredSet = new Set(required);
    const unconstrained = optionalOps.filter((op) => !requiredSet.has(op));
    return isImpossible(partOf(program, required, unconstrained));
  };
  return shrink(closure, contradicts);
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
function withObservers({ optional, expects, writes, length }: Program, ops: readonly number[]): number[] {
  const isOptional = new Uint8Array(length);
  for (const { op } of optional) isOptional[op] = 1;
  const observerOf = new Map<number, number>();
  for (let op = 0; op < length; op++) {
    const known = observerOf.get(expects[op]!);
    if (expects[op] !== NO_VALUE && (known === undefined || isOptional[known] === 1)) observerOf.set(expects[op]!, op);
  }
  const closure = new Set(ops);
  for (const op of closure) {
    const observer = isOptional[op] === 1 ? observerOf.get(writes[op]!) : undefined;
    if (observer !== undefined) closure.add(observer);
  }
  return [...closure].sort((a, b) => a - b);
}

/**
 * Returns a subset of `candidates`, in ascending order, that has no legal order as a standalone program, but has one if
 * any single op is removed.
 */
export function minimalSubset(program: Program, candidates: readonly number[]): number[] {
  return shrink(candidates, (required) => isImpossible(standalonePartOf(program, required)));
}

const isImpossible = ({ program }: Part): boolean => prove(program, subsetBudget) !== undefined;

/**
 * Returns the ops that could help explain the candidates: the writers of the values that they expect, transitively.
 * Each candidate needs at most one writer, so the number of identical writers is capped by the number of candidates.
 * For an object that is not a register or has refused ops, returns every op that modifies it.
 */
export function helpfulOps(program: Program, candidates: readonly number[]): number[] {
  const { objects, object, op, expects, writes, length } = program;
  const writersOf = groupBy(writes.keys(), (id) => writes[id]!);
  const touched = new Set(candidates.map((id) => object[id]!));
  const useful = new Set<number>();
  const counts = new Map<string, number>();
  const include = (id: number): void => {
    const classKey = `${object[id]} ${op[id]}`;
    const count = counts.get(classKey) ?? 0;
    if (count > candidates.length && !objects[object[id]!]!.hasHiddenReads) return;
    counts.set(classKey, count + 1);
    useful.add(id);
    worklist.push(expects[id]!);
  };
  const worklist = candidates.map((id) => expects[id]!);
  for (let id = 0; id < length; id++) {
    const { hasHiddenReads, automaton } = objects[object[id]!]!;
    if (hasHiddenReads && touched.has(object[id]!) && !automaton.readOnly(op[id]!)) include(id);
  }
  const seen = new Set<number>([NO_VALUE]);
  for (let value = worklist.pop(); value !== undefined; value = worklist.pop()) {
    if (seen.has(value)) continue;
    seen.add(value);
    for (const id of writersOf.get(value) ?? []) if (!useful.has(id)) include(id);
  }
  return [...useful].sort((a, b) => a - b);
}

/** Minimizes `ops` by testing at most `subsetsMax` subsets. */
function shrink(ops: readonly number[], isStillImpossible: (rest: readonly number[]) => boolean): number[] {
  let tested = 0;
  return minimize(ops, (rest) => tested++ < subsetsMax && isStillImpossible(rest));
}
