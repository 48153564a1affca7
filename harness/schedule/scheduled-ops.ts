/** Runs the ops of a schedule. Each client performs its ops in order, and none before its time. */

import type { Context, Emission, Generator, OpDraft } from '../generators/generator.ts';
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
  new RemainingOps(readEntries(texts, (text) => readTimedOp(text, concurrency)));

class RemainingOps implements Generator {
  readonly #ops: readonly TimedOp[];
  readonly quietUntil: number;

  constructor(ops: readonly TimedOp[]) {
    this.#ops = ops;
    this.quietUntil = ops[0]?.at ?? 0;
  }

  op(context: Context): Emission {
    if (this.#ops.length === 0) return null;
    const busy = new Set<number>();
    for (const [i, { at, thread, f, key, value }] of this.#ops.entries()) {
      if (at > context.time) return [{ type: 'sleep', f: 'sleep', value: 0, time: at }, this];
      if (busy.has(thread)) continue;
      busy.add(thread);
      if (!context.isFree(thread)) continue;
      const draft: OpDraft = { f, value, process: context.process(thread), ...(key === undefined ? {} : { key }) };
      return [draft, new RemainingOps(this.#ops.toSpliced(i, 1))];
    }
    return ['pending', this];
  }

  update(): Generator {
    return this;
  }
}
