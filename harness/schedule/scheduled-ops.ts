/** Runs the ops of a schedule. Each client performs its ops in order, and none before its time. */

import type { Generator, OpDraft } from '../generators/generator.ts';
import { ignoringEvents } from '../generators/ops.ts';
import type { TestSpec } from '../spec.ts';
import { readEntries } from './fault-syntax.ts';
import { readTimedOp, type TimedOp } from './op-syntax.ts';

/** Returns the schedule's explicit ops, or undefined if it has none. Throws a `SpecError` for an invalid entry. */
export const scheduledOps = ({ schedule, concurrency }: TestSpec): Generator | undefined =>
  schedule?.ops && opsIn(schedule.ops, concurrency);

/** Like `scheduledOps`, for the ops that are added to the workload's. */
export const addedOps = ({ schedule, concurrency }: TestSpec): Generator | undefined =>
  schedule?.addedOps && opsIn(schedule.addedOps, concurrency);

const opsIn = (texts: readonly string[], concurrency: number): Generator =>
  remainingOps(readEntries(texts, (text) => readTimedOp(text, concurrency)));

function remainingOps(ops: readonly TimedOp[]): Generator {
  const generator = ignoringEvents((context, self) => {
    if (ops.length === 0) return null;
    const busy = new Set<number>();
    for (const [i, { at, thread, f, key, value }] of ops.entries()) {
      if (at > context.time) return [{ type: 'sleep', f: 'sleep', value: 0, time: at }, self];
      if (busy.has(thread)) continue;
      busy.add(thread);
      if (!context.isFree(thread)) continue;
      const draft: OpDraft = { f, value, process: context.process(thread), ...(key === undefined ? {} : { key }) };
      return [draft, remainingOps(ops.toSpliced(i, 1))];
    }
    return ['pending', self];
  });
  return Object.assign(generator, { quietUntil: ops[0]?.at ?? 0 });
}
