/** Formats a linearization as evidence for a valid verdict. */
import type { Value } from '../../history/value.ts';
import { statesAfter, UNCONSTRAINED } from '../models/automaton.ts';
import type { Calls } from '../models/calls.ts';
import type { Model } from '../models/model.ts';
import { allRules } from '../models/search-rules.ts';
import type { Linearization } from './evidence.ts';

/** Rules that keep every op and keep indistinguishable states separate, so that the output shows real values. */
const unmergedRules = { ...allRules, mergeUnobserved: false, dropUnobservable: false };

/** The number of leading calls whose resulting state is reported. */
const statesMax = 2_000;

/** Converts an order of calls to history lines, with the states after the first `statesMax` calls. Linear time. */
export function linearizationOf(key: Value, model: Model, calls: Calls, order: ArrayLike<number>): Linearization {
  const { automaton, op } = model.compile(calls, unmergedRules);
  const lines = Array.from(order, (call) => calls.invocation[call]!);
  const states: string[] = [];
  let possibleStates: readonly number[] = [automaton.initial];
  for (let i = 0; i < order.length && i < statesMax; i++) {
    const opId = op[order[i]!]!;
    if (opId !== UNCONSTRAINED)
      possibleStates = [...new Set(possibleStates.flatMap((state) => statesAfter(automaton, state, opId)))];
    states.push(possibleStates.map((state) => automaton.describe(state)).join(' or '));
  }
  return { key, order: lines, states };
}
