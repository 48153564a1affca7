/**
 * fast-check arbitraries for small list or register histories. Each read returns some version of its key, usually the
 * latest, so that every anomaly occurs but many histories are valid.
 */
import fc from 'fast-check';
import { History } from '../../../history/history.ts';
import type { Op } from '../../../history/op.ts';
import type { Value } from '../../../history/value.ts';
import type { ReferenceMicroOp, ReferenceTransaction } from './definitions.ts';

export interface ReferenceShape {
  readonly lists: boolean;
  readonly transactionsMin?: number;
  readonly transactionsMax: number;
  /** Whether a value may be written more than once. */
  readonly repeats?: boolean;
  /** The registers' initial value. */
  readonly first?: number | null;
}

interface Plan {
  readonly process: number;
  readonly fate: 'ok' | 'info' | 'fail';
  readonly happens: boolean;
  readonly microOps: readonly {
    readonly key: string;
    readonly writes: boolean;
    readonly age: number;
    readonly value: number;
  }[];
  /** The sort key for the execution order. `wait` is the delay before the invocation, and `length` the duration. */
  readonly rank: number;
  readonly wait: number;
  readonly length: number;
  /** The number of versions by which its reads lag. */
  readonly age: number;
}

const plans = ({ transactionsMin = 1, transactionsMax }: ReferenceShape): fc.Arbitrary<Plan[]> => {
  const microOp = fc.record({
    key: fc.constantFrom('x', 'x', 'y', 'y', 'z'),
    writes: fc.boolean(),
    age: fc.constantFrom(0, 0, 1, 2),
    value: fc.integer({ min: 1, max: 3 }),
  });
  const plan = fc.record({
    process: fc.nat(2),
    fate: fc.constantFrom('ok', 'ok', 'ok', 'ok', 'ok', 'ok', 'ok', 'info', 'fail'),
    happens: fc.boolean(),
    microOps: fc.array(microOp, { minLength: 1, maxLength: 4 }),
    rank: fc.nat(20),
    wait: fc.nat(3),
    length: fc.nat(4),
    age: fc.constantFrom(0, 0, 0, 1, 2),
  });
  return fc.array(plan, { minLength: transactionsMin, maxLength: transactionsMax, size: 'max' });
};

export const referenceTransactions = (shape: ReferenceShape): fc.Arbitrary<ReferenceTransaction[]> =>
  plans(shape).map((all) => executed(all, shape));

function executed(
  all: readonly Plan[],
  { lists, repeats = false, first = null }: ReferenceShape,
): ReferenceTransaction[] {
  const spans = spansOf(all);
  let value = 0;
  const requirements = all.map(({ microOps }) =>
    microOps.map((op) => ({ ...op, written: op.writes ? (repeats ? op.value : ++value) : undefined })),
  );
  const versions = new Map<string, (readonly number[])[]>();
  const versionsOf = (key: string): (readonly number[])[] => {
    const some = versions.get(key) ?? [[]];
    versions.set(key, some);
    return some;
  };
  const results: ReferenceMicroOp[][] = requirements.map((ops) =>
    ops.map(({ key, written }) => ({ key, ...(written !== undefined && { written }) })),
  );
  const order = all.map((_, i) => i).sort((a, b) => all[a]!.rank - all[b]!.rank || a - b);
  for (const i of order) {
    const { fate, happens, age } = all[i]!;
    if (fate === 'fail' || (fate === 'info' && !happens)) continue;
    const own = new Map<string, readonly number[]>();
    results[i] = requirements[i]!.map((op): ReferenceMicroOp => {
      const { key, written } = op;
      const some = versionsOf(key);
      if (written !== undefined) {
        own.set(key, [...(own.get(key) ?? some.at(-1)!), written]);
        return { key, written };
      }
      const list = own.get(key) ?? some.at(-1 - Math.min(some.length - 1, age + op.age))!;
      return { key, found: lists ? list : (list.at(-1) ?? first) };
    });
    for (const [key, list] of own) versionsOf(key).push(list);
  }
  return all.map(({ fate }, i) => ({ fate, ...spans[i]!, microOps: results[i]! }));
}

/**
 * Assigns history indexes to invocations and completions, with one op at a time per process. A process gets a new
 * number after an `info`.
 */
function spansOf(all: readonly Plan[]): { process: number; invoked: number; completed: number }[] {
  const events: { readonly plan: number; readonly isEnd: boolean; readonly at: number }[] = [];
  const free = new Map<number, number>();
  const incarnations = new Map<number, number>();
  const spans = all.map(({ process, fate, wait, length }, plan) => {
    const from = (free.get(process) ?? 0) + wait * 2;
    const until = from + 1 + length * 2;
    events.push({ plan, isEnd: false, at: from }, { plan, isEnd: true, at: until });
    free.set(process, until + 1);
    const incarnation = incarnations.get(process) ?? 0;
    if (fate === 'info') incarnations.set(process, incarnation + 1);
    return { process: process + 3 * incarnation, invoked: 0, completed: 0 };
  });
  events.sort((a, b) => a.at - b.at || a.plan - b.plan);
  events.forEach(({ plan, isEnd }, line) => {
    spans[plan]![isEnd ? 'completed' : 'invoked'] = line;
  });
  return spans;
}

/** Converts the transactions to a history. */
export function historyOfReference(transactions: readonly ReferenceTransaction[], lists: boolean): History {
  const ops: Omit<Op, 'index'>[] = [];
  const write = lists ? 'append' : 'w';
  for (const { fate, process, invoked, completed, microOps } of transactions) {
    const requirements = microOps.map(
      ({ key, written }): Value => (written === undefined ? ['r', key, null] : [write, key, written]),
    );
    const done = microOps.map(
      ({ key, written, found }): Value => (written === undefined ? ['r', key, found ?? null] : [write, key, written]),
    );
    ops[invoked] = { time: invoked, process, type: 'invoke', f: 'txn', value: requirements };
    ops[completed] = { time: completed, process, type: fate, f: 'txn', value: fate === 'ok' ? done : requirements };
  }
  return History.from(ops.map((op, index) => ({ ...op, index })));
}
