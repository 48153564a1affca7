/** Finds the transactions among an application's steps. */

import type { ApplicationStep } from '../../harness/causes/application-trace.ts';
import type { StepRange } from '../html/lane-trace.ts';

const transactionStart = /^\s*(?:BEGIN|START\s+TRANSACTION|MULTI)\b/i;
const transactionEnd =
  /(?:^|;)\s*(?:COMMIT|END|ROLLBACK|ABORT|EXEC|DISCARD)(?:\s+(?:WORK|TRANSACTION))?[\s;]*(?:\/\*.*\*\/[\s;]*)?$/i;

export const connectionOf = ({ node, to, connection }: ApplicationStep): string => `${node} ${to} ${connection}`;

/** A transaction lasts until its connection ends it, or its node crashes. Otherwise it is drawn up to its last statement. */
export function transactionsIn(steps: readonly ApplicationStep[]): readonly StepRange[] {
  const ranges: { from: number; to: number }[] = [];
  const open = new Map<string, (typeof ranges)[number]>();
  let lastFault = -1;
  for (const [index, step] of steps.entries()) {
    for (const [key, range] of step.kind === 'crash' ? open : []) {
      if (steps[range.from]!.node !== step.node) continue;
      // An earlier fault may already have broken the connection.
      if (lastFault < range.from) range.to = index;
      open.delete(key);
    }
    if (step.kind === 'fault' || step.kind === 'crash') lastFault = index;
    if (step.kind !== 'statement' || step.connection === undefined) continue;
    const key = connectionOf(step);
    if (transactionStart.test(step.text) || (step.transaction !== undefined && !open.has(key))) {
      ranges.push({ from: index, to: index });
      open.set(key, ranges.at(-1)!);
    }
    const range = open.get(key);
    if (range === undefined) continue;
    range.to = index;
    if (transactionEnd.test(step.text)) open.delete(key);
  }
  return ranges;
}

/** The tables that a statement changes itself. A commit only repeats those of its transaction, and a SELECT may only lock. */
export const tablesWritten = ({ kind, text, writes = [] }: ApplicationStep): readonly string[] =>
  kind === 'statement' && transactionEnd.exec(text)?.index !== 0 && !/^\s*SELECT\b/i.test(text) ? writes : [];
