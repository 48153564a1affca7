/** Converts the calls of a random schedule into a history for the checkers. */
import { History } from '../../../../history/history.ts';
import type { Op } from '../../../../history/op.ts';
import type { Value } from '../../../../history/value.ts';
import type { Service } from '../../../../node-contract/service.ts';
import type { Call } from './schedule.ts';

/** A request, expressed as an op of the service. */
export interface RequestedOp {
  readonly f: string;
  readonly key: Value;
  readonly value: Value;
}

/** Builds a history with one process per call. A completion sorts after any invocation in the same step. */
export function historyOf(service: Service, asked: ReadonlyMap<Call, RequestedOp>): History {
  const ops: (Omit<Op, 'index'> & { readonly order: number })[] = [];
  let process = 0;
  for (const [call, asking] of asked) {
    const op = { process: ++process, ...asking };
    ops.push({ ...op, type: 'invoke', time: call.invoked, order: 2 * call.invoked });
    if (call.reply === undefined) continue;
    const outcome = service.outcome(op, call.reply);
    ops.push({
      ...op,
      type: outcome.type,
      value: (outcome.value ?? asking.value) as Value,
      time: call.completed,
      order: 2 * call.completed + 1,
    });
  }
  return History.from(ops.sort((a, b) => a.order - b.order).map(({ order: _, ...op }, index) => ({ ...op, index })));
}
