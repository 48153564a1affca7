/** Adds process order or real-time order to a precedence graph. */
import { int32Column } from '../../columns.ts';
import type { RequiredOrder } from '../verdict.ts';
import { NEVER, type Observed } from './observed.ts';
import { INNER, type Precedence, TIME } from './precedence.ts';
import { NONE } from './version-orders.ts';

export interface TimeSteps {
  /** The number of extra nodes needed. */
  readonly nodes: number;
  /** Each transaction's previous committed transaction in the same process, or NONE. */
  readonly before: Int32Array;
  /** The transactions in completion order, with indeterminate ones last. */
  readonly byReturn: Int32Array;
  /** Adds the edges. `base` is the first extra node, and `beginning` maps a transaction to its start node. */
  addTo(graph: Precedence, base: number, beginning: (t: number) => number, counts?: (t: number) => boolean): void;
}

/**
 * Represents real-time order as a chain with one node per completion, so that the number of edges is linear rather than
 * quadratic.
 */
export function timeStepsOf(observed: Observed, kept: RequiredOrder): TimeSteps {
  const { length, happened } = observed;
  const before = beforeInProcess(observed);
  const { byReturn, returned, returnedBefore } = returnsOf(observed);
  const addTo: TimeSteps['addTo'] = (graph, base, beginning, counts = () => true) => {
    if (kept === undefined) return;
    if (kept === 'process') {
      for (let t = 0; t < length; t++) {
        if (happened[t] === 0 || !counts(t)) continue;
        let other = before[t]!;
        while (other !== NONE && !counts(other)) other = before[other]!;
        if (other !== NONE) graph.add(other, beginning(t), TIME);
      }
      return;
    }
    for (let i = 0; i < returned; i++) {
      if (i > 0) graph.add(base + i - 1, base + i, INNER);
      if (counts(byReturn[i]!)) graph.add(byReturn[i]!, base + i, TIME);
    }
    for (let t = 0; t < length; t++) {
      if (happened[t] === 1 && counts(t) && returnedBefore[t]! > 0) {
        graph.add(base + returnedBefore[t]! - 1, beginning(t), INNER);
      }
    }
  };
  return { nodes: kept === 'realtime' ? returned : 0, before, byReturn, addTo };
}

/** Returns each transaction's previous committed transaction in the same process, or NONE. */
export function beforeInProcess({ length, process, returned, happened }: Observed): Int32Array {
  const before = int32Column(length).fill(NONE);
  const last = new Map<number, number>();
  for (let t = 0; t < length; t++) {
    if (happened[t] === 0) continue;
    before[t] = last.get(process[t]!) ?? NONE;
    if (returned[t] !== NEVER) last.set(process[t]!, t);
  }
  return before;
}

export function returnsOf({ length, invoked, returned: returns, happened }: Observed) {
  let lines = 0;
  for (let t = 0; t < length; t++) lines = Math.max(lines, invoked[t]! + 1, returns[t]! + 1);
  const at = int32Column(lines);
  let counted = 0;
  for (let t = 0; t < length; t++) {
    if (happened[t] === 0) continue;
    counted++;
    at[invoked[t]!] = t + 1;
    if (returns[t] !== NEVER) at[returns[t]!] = -t - 1;
  }
  const byReturn = int32Column(counted);
  const returnedBefore = int32Column(length);
  let returned = 0;
  for (let line = 0; line < lines; line++) {
    const event = at[line]!;
    if (event > 0) returnedBefore[event - 1] = returned;
    else if (event < 0) byReturn[returned++] = -event - 1;
  }
  for (let t = 0, i = returned; t < length; t++) if (happened[t] === 1 && returns[t] === NEVER) byReturn[i++] = t;
  return { byReturn, returned, returnedBefore };
}
