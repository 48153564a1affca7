/** Generates small histories with random results. Most are invalid, and a reference implementation decides which. */
import fc from 'fast-check';
import { History } from '../../../history/history.ts';
import type { Op } from '../../../history/op.ts';
import type { Value } from '../../../history/value.ts';
import { readable } from './readable.ts';
import type { ClientRequest } from './simulated-histories.ts';

/** A request and the result that it returns if it succeeds. */
export interface RandomOp extends ClientRequest {
  readonly result: Value;
}

/** Generates histories of up to `stepsMax` lines, in which some ops never complete. */
export function randomHistories(op: fc.Arbitrary<RandomOp>, stepsMax: number): fc.Arbitrary<History> {
  const step = fc.record({
    process: fc.integer({ min: 0, max: 3 }),
    op,
    ends: fc.constantFrom('ok', 'ok', 'ok', 'ok', 'fail', 'info', 'never'),
  });
  return fc.array(step, { maxLength: stepsMax, size: 'max' }).map((steps) => {
    const ops: Op[] = [];
    const pending = new Map<number, RandomOp>();
    const processOf = [0, 1, 2, 3];
    for (const { process: thread, op: asked, ends } of steps) {
      const open = pending.get(thread);
      const { f, key, value, result } = open ?? asked;
      const type = open === undefined ? 'invoke' : ends;
      if (open === undefined) pending.set(thread, asked);
      else pending.delete(thread);
      const process = processOf[thread]!;
      if (type === 'info' || type === 'never') processOf[thread]! += 4;
      if (type === 'never') continue;
      const index = ops.length;
      const shown = type === 'ok' ? result : value;
      ops.push({ index, time: index * 1e6, process, type, f, value: shown, ...(key === undefined ? {} : { key }) });
    }
    return readable(History.from(ops));
  });
}

/** A client op in a simple form for reference implementations. */
export interface PlainOp {
  readonly f: string;
  readonly key: Value;
  readonly input: Value;
  readonly output: Value;
  readonly process: number;
  readonly began: number;
  /** Infinity if the op crashed or never completed, because it may take effect at any later time. */
  readonly ended: number;
  readonly ends: 'ok' | 'fail' | 'info';
}

export function plainOps(history: History): PlainOp[] {
  return [...history.clientInvocations()].map((startLine) => {
    const completion = history.completionOf(startLine);
    const type = completion < 0 ? 'info' : history.type(completion);
    const ends = type === 'ok' || type === 'fail' ? type : 'info';
    return {
      f: history.f(startLine),
      key: history.key(startLine) ?? null,
      input: history.value(startLine),
      output: ends === 'ok' ? history.value(completion) : null,
      process: history.processes[startLine]!,
      began: startLine,
      ended: ends === 'info' ? Number.POSITIVE_INFINITY : completion,
      ends,
    };
  });
}
