/** Finds the transactions among an application's steps. */

import { firstWordOf } from '../../application/sql/sql-tokens.ts';
import { controlsOf } from '../../application/statements/transaction-control.ts';
import type { ApplicationStep } from '../../harness/explanations/application-trace.ts';
import type { StepRange } from '../html/lane-trace.ts';

/** The steps that version 0.4 has stored have only their text. */
function factsOf(step: ApplicationStep): Pick<ApplicationStep, 'verb' | 'ends'> {
  if (step.verb !== undefined) return step;
  const actions = [
    ...controlsOf({ protocol: 'postgres', sql: step.text, parameters: [] }),
    ...controlsOf({ protocol: 'redis', command: step.text, parameters: [] }),
  ].map(({ action }) => action);
  const ends = actions.find((action) => action !== 'begin');
  return { verb: actions[0] ?? 'other', ...(ends && { ends }) };
}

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
    const { verb, ends } = factsOf(step);
    if (verb === 'begin' || (step.transaction !== undefined && !open.has(key))) {
      ranges.push({ from: index, to: index });
      open.set(key, ranges.at(-1)!);
    }
    const range = open.get(key);
    if (range === undefined) continue;
    range.to = index;
    if (ends !== undefined) open.delete(key);
  }
  return ranges;
}

/** The tables that a statement changes itself. A commit only repeats those of its transaction, and a SELECT may only lock. */
export function tablesWritten(step: ApplicationStep): readonly string[] {
  const { kind, text, writes = [] } = step;
  return kind === 'statement' && factsOf(step).verb !== 'commit' && firstWordOf(text).toLowerCase() !== 'select'
    ? writes
    : [];
}
