/** Process order and real-time order of transactions. */
import { int32Column } from '../columns.ts';
import { type Graph, type Order, PROCESS, REALTIME } from './graph.ts';
import { COMMITTED, type Timeline } from './transactions.ts';
import type { RequiredOrder } from './verdict.ts';

/**
 * Builds the real-time order, in linear time. A committed transaction precedes every transaction invoked after it
 * completed, including indeterminate ones. An indeterminate transaction precedes nothing, because it may take effect at
 * any later time.
 */
export function realTimeOrder({ length, invocation, completion, fate }: Timeline): Order {
  const sequence = int32Column(length);
  const after = int32Column(length).fill(length);
  const lines = completion.length === 0 ? 0 : Math.max(invocation[length - 1]!, maxOf(completion)) + 1;
  const completedAt = int32Column(lines).fill(-1);
  for (let t = 0; t < length; t++) {
    sequence[t] = t;
    if (fate[t] === COMMITTED) completedAt[completion[t]!] = t;
  }
  for (let line = 0, invoked = 0; line < lines; line++) {
    if (invoked < length && invocation[invoked] === line) invoked++;
    if (completedAt[line]! >= 0) after[completedAt[line]!] = invoked;
  }
  return { kind: REALTIME, sequence, position: sequence, after, end: int32Column(length).fill(length) };
}

function maxOf(column: Int32Array): number {
  let max = -1;
  for (const value of column) if (value > max) max = value;
  return max;
}

/**
 * Builds the process order, in O(n log n). A committed transaction precedes everything that its process invoked later.
 * This is a subset of the real-time order.
 */
export function processOrder({ length, process, fate }: Timeline): Order {
  const sequence = int32Column(length);
  for (let t = 0; t < length; t++) sequence[t] = t;
  sequence.sort((a, b) => process[a]! - process[b]! || a - b);
  const position = int32Column(length);
  const after = int32Column(length);
  const end = int32Column(length);
  for (let laneStart = 0; laneStart < length; ) {
    let laneEnd = laneStart + 1;
    while (laneEnd < length && process[sequence[laneEnd]!] === process[sequence[laneStart]!]) laneEnd++;
    for (let p = laneStart; p < laneEnd; p++) {
      const t = sequence[p]!;
      position[t] = p;
      after[t] = fate[t] === COMMITTED ? p + 1 : laneEnd;
      end[t] = laneEnd;
    }
    laneStart = laneEnd;
  }
  return { kind: PROCESS, sequence, position, after, end };
}

/** Builds the requested order, if any. */
export function orderOf(transactions: Timeline, required: RequiredOrder): Order | undefined {
  if (required === undefined) return undefined;
  return required === 'realtime' ? realTimeOrder(transactions) : processOrder(transactions);
}

/** Whether any transaction precedes another. */
export const hasSteps = ({ kind, order }: Graph): boolean =>
  kind.length > 0 || (order?.after.some((after, transaction) => after < order.end[transaction]!) ?? false);
