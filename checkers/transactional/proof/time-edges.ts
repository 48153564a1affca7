/** Adds process order or real-time order to a precedence graph. */
import { int32Column } from '../../columns.ts';
import type { RequiredOrder } from '../verdict.ts';
import { NEVER, type Observed } from './observed.ts';
import { INNER, type PrecedenceGraph, TIME } from './precedence.ts';
import { NONE } from './version-orders.ts';

export interface TimeEdges {
  /** The number of extra nodes needed. */
  readonly nodes: number;
  /** Each transaction's previous committed transaction in the same process, or NONE. */
  readonly before: Int32Array;
  /** The transactions in completion order, with indeterminate ones last. */
  readonly byReturn: Int32Array;
  /** Adds the edges. `base` is the first extra node, and `startNodeOf` maps a transaction to its start node. */
  addTo(
    graph: PrecedenceGraph,
    base: number,
    startNodeOf: (t: number) => number,
    isIncluded?: (t: number) => boolean,
  ): void;
}

/**
 * Represents real-time order as a chain with one node per completion, so that the number of edges is linear rather than
 * quadratic.
 */
export function timeEdgesOf(observed: Observed, keptOrder: RequiredOrder): TimeEdges {
  const { length, happened } = observed;
  const before = beforeInProcess(observed);
  const { byReturn, returned, returnedBefore } = returnsOf(observed);
  const addTo: TimeEdges['addTo'] = (graph, base, startNodeOf, isIncluded = () => true) => {
    if (keptOrder === undefined) return;
    if (keptOrder === 'process') {
      for (let t = 0; t < length; t++) {
        if (happened[t] === 0 || !isIncluded(t)) continue;
        let other = before[t]!;
        while (other !== NONE && !isIncluded(other)) other = before[other]!;
        if (other !== NONE) graph.add(other, startNodeOf(t), TIME);
      }
      return;
    }
    for (let i = 0; i < returned; i++) {
      if (i > 0) graph.add(base + i - 1, base + i, INNER);
      if (isIncluded(byReturn[i]!)) graph.add(byReturn[i]!, base + i, TIME);
    }
    for (let t = 0; t < length; t++) {
      if (happened[t] === 1 && isIncluded(t) && returnedBefore[t]! > 0) {
        graph.add(base + returnedBefore[t]! - 1, startNodeOf(t), INNER);
      }
    }
  };
  return { nodes: keptOrder === 'realtime' ? returned : 0, before, byReturn, addTo };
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
  const eventAt = int32Column(lines);
  let includedCount = 0;
  for (let t = 0; t < length; t++) {
    if (happened[t] === 0) continue;
    includedCount++;
    eventAt[invoked[t]!] = t + 1;
    if (returns[t] !== NEVER) eventAt[returns[t]!] = -t - 1;
  }
  const byReturn = int32Column(includedCount);
  const returnedBefore = int32Column(length);
  let returned = 0;
  for (let line = 0; line < lines; line++) {
    const event = eventAt[line]!;
    if (event > 0) returnedBefore[event - 1] = returned;
    else if (event < 0) byReturn[returned++] = -event - 1;
  }
  for (let t = 0, i = returned; t < length; t++) if (happened[t] === 1 && returns[t] === NEVER) byReturn[i++] = t;
  return { byReturn, returned, returnedBefore };
}
