/**
 * Replaces the ops of a race by a burst: a few ops that begin at the same instant, without faults. Removing an op changes
 * the latencies of the others, so a race between spread ops is soon lost, whereas one in a burst recurs with most seeds.
 */
import { readTimedOp, type TimedOp, writeTimedOp } from '../../harness/schedule/op-syntax.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { nsPerS } from '../../history/time-units.ts';
import { valueKey } from '../../history/value.ts';

const burstSize = 12;
const burstsMax = 2;
const burstAtNs = nsPerS / 10;
/** Late enough for a database to have resolved several deadlocks. */
const readsAtNs = 10 * nsPerS;

/** Returns candidates that each have a burst of consecutive ops, and later the run's last op on each of their keys. */
export function bursts(spec: TestSpec): readonly TestSpec[] {
  const { schedule, nodes, concurrency } = spec;
  if (schedule?.ops === undefined || schedule.ops.length <= burstSize) return [];
  const ops = schedule.ops.map((text) => readTimedOp(text, concurrency));
  const keyOf = ({ key = null }: TimedOp): string => valueKey(key);
  // The last op is usually a read. A violation that a later read shows depends least on timing, so reads are left out first.
  const updates = ops.filter(({ f }) => f !== ops.at(-1)?.f);
  return [...chunksOf(updates), ...chunksOf(ops)].map((burst) => {
    const opsByNode = Array<number>(nodes).fill(0);
    // Each op gets a client of its own, on the same node as before.
    const clientFor = (node: number): number => node + nodes * opsByNode[node]!++;
    const concurrent = burst.map((op) => ({ ...op, at: burstAtNs, thread: clientFor(op.thread % nodes) }));
    const lastOps = [...new Set(burst.map(keyOf))].map((key) => ops.findLast((op) => keyOf(op) === key) as TimedOp);
    const later = lastOps.filter((op) => !burst.includes(op));
    const all = [...concurrent, ...later.map((op) => ({ ...op, at: readsAtNs, thread: op.thread % nodes }))];
    return {
      ...spec,
      concurrency: nodes * Math.max(...opsByNode),
      schedule: { ...schedule, faults: [], ops: all.map(writeTimedOp) },
    };
  });
}

const chunksOf = (ops: readonly TimedOp[]): readonly (readonly TimedOp[])[] =>
  Array.from({ length: burstsMax }, (_, i) => ops.slice(i * burstSize, (i + 1) * burstSize)).filter(
    ({ length }) => length > 1,
  );
