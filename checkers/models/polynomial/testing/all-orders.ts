/**
 * A brute-force checker that tries every order that real time allows, and every outcome of each crashed call. Takes
 * exponential time.
 */
import { type Value, valueKey } from '../../../../history/value.ts';
import { type Calls, CRASHED } from '../../calls.ts';

/** A sequential specification. Its methods return a call's possible next states, or an empty list if it is illegal. */
export interface Sequential {
  readonly initial: Value;
  successors(state: Value, f: string, input: Value, output: Value): readonly Value[];
  /** Returns the next states for a call that took effect with an unknown result. */
  afterCrashed(state: Value, f: string, input: Value): readonly Value[];
}

/** Whether the calls are linearizable. Returns undefined after more than `failuresMax` dead ends. */
export function hasOrder(
  calls: Calls,
  object: Sequential,
  failuresMax = Number.POSITIVE_INFINITY,
): boolean | undefined {
  const invoked: number[] = [];
  const returned = Array.from({ length: calls.length }, () => Number.POSITIVE_INFINITY);
  calls.events.forEach((event, position) => {
    (event % 2 === 0 ? invoked : returned)[Math.floor(event / 2)] = position;
  });

  const failed = new Set<string>();
  const search = (rest: readonly number[], state: Value): boolean => {
    if (rest.every((call) => calls.fate[call] === CRASHED)) return true;
    const here = `${rest.join()} ${valueKey(state)}`;
    if (failed.has(here) || failed.size > failuresMax) return false;
    const firstReturn = Math.min(...rest.map((call) => returned[call]!));
    for (const call of rest) {
      if (invoked[call]! > firstReturn) continue;
      const [f, input, output] = [calls.f[call]!, calls.input[call]!, calls.output[call]!];
      const states =
        calls.fate[call] === CRASHED
          ? object.afterCrashed(state, f, input)
          : object.successors(state, f, input, output);
      const others = rest.filter((other) => other !== call);
      if (states.some((next) => search(others, next))) return true;
    }
    failed.add(here);
    return false;
  };
  const found = search([...calls.fate.keys()], object.initial);
  return !found && failed.size > failuresMax ? undefined : found;
}

/** Whether the order is legal, respects real time, includes every returned call, and has no duplicates. */
export function isOrder(calls: Calls, object: Sequential, order: ArrayLike<number>): boolean {
  const position = new Map(Array.from(calls.events, (event, at) => [event, at]));
  let states: readonly Value[] = [object.initial];
  let latest = -1;
  const seen = new Set<number>();
  for (let i = 0; i < order.length; i++) {
    const call = order[i]!;
    latest = Math.max(latest, position.get(call * 2)!);
    if (seen.has(call) || (position.get(call * 2 + 1) ?? Number.POSITIVE_INFINITY) < latest) return false;
    seen.add(call);
    const [f, input, output] = [calls.f[call]!, calls.input[call]!, calls.output[call]!];
    states = states.flatMap((state) =>
      calls.fate[call] === CRASHED ? object.afterCrashed(state, f, input) : object.successors(state, f, input, output),
    );
    if (states.length === 0) return false;
  }
  return calls.fate.every((outcome, call) => outcome === CRASHED || seen.has(call));
}
