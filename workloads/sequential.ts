/**
 * Jepsen's `sequential` test for CockroachDB. One client inserts the rows of a key in order, each in a separate op
 * after the previous one is acknowledged. Reads look for the rows in reverse order, and a read that sees a row must see
 * all earlier ones.
 */
import { sequential } from '../checkers/properties/sequential.ts';
import { each, map, observed } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers, runMemory, stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import type { Op, Process } from '../history/op.ts';
import { isArray, type Value } from '../history/value.ts';
import { finalReads } from './final-reads.ts';

const rowsPerKey = 5;

/** The number of latest keys that are read during the load. */
const recentKeys = 10;
/** The number of latest keys that the final reads cover. */
const finalKeysMax = 64;

const rowsInReverse: readonly Value[] = Array.from({ length: rowsPerKey }, (_, i) => rowsPerKey - 1 - i);

const writeOp = (key: Value, row: number): OpDraft => ({ f: 'write', value: [key, row] });
const readOp = (key: Value): OpDraft => ({ f: 'read', value: [key, rowsInReverse] });

/** The number of keys that each run has started. Keys are numbered from 0. */
const startedKeys = runMemory(() => ({ count: 0 }));

interface Row {
  readonly key: number;
  readonly row: number;
}

/** @param nextRows the next row of each process that is partway through a key */
function ops(nextKey: number, nextRows: ReadonlyMap<Process, Row>): Generator {
  return {
    op(context) {
      if (context.free.length === 0) return ['pending', this];
      const random = context.stream(stream);
      const process = context.process(random.pick(context.free));
      if (nextKey > 0 && random.chance(1, 2)) {
        const key = nextKey - 1 - random.below(Math.min(nextKey, recentKeys));
        return [{ ...readOp(key), process }, this];
      }
      const next = nextRows.get(process);
      if (next !== undefined) return [{ ...writeOp(next.key, next.row), process }, this];
      const memory = startedKeys(context);
      memory.count = Math.max(memory.count, nextKey + 1);
      const withNewKey = new Map(nextRows).set(process, { key: nextKey, row: 0 });
      return [{ ...writeOp(nextKey, 0), process }, ops(nextKey + 1, withNewKey)];
    },
    update(_context, { f, type, process }) {
      const current = nextRows.get(process);
      if (current === undefined || type === 'invoke') return this;
      // A definitely failed insert is retried.
      if (type === 'fail' || (type === 'ok' && f === 'read')) return this;
      const changed = new Map(nextRows);
      const { key, row } = current;
      if (type === 'ok' && row + 1 < rowsPerKey) changed.set(process, { key, row: row + 1 });
      else changed.delete(process);
      return ops(nextKey, changed);
    },
  };
}

/** The inserts that were acknowledged, each as the JSON of its process, key, and row. */
const inserted = runMemory(() => new Set<string>());

/** Makes a schedule's client read a key instead of inserting a row, unless it has inserted the previous row. */
function inRowOrder(scheduled: Generator): Generator {
  const adaptOp = (op: OpDraft, context: Context): OpDraft => {
    const [key = null, row] = op.f === 'write' && isArray(op.value) ? op.value : [];
    if (typeof row !== 'number' || row === 0) return op;
    return inserted(context).has(JSON.stringify([op.process, [key, row - 1]])) ? op : { ...op, ...readOp(key) };
  };
  const observe = (context: Context, { f, type, process, value }: Op): void => {
    if (f === 'write' && type === 'ok') inserted(context).add(JSON.stringify([process, value]));
  };
  return observed(observe, map(adaptOp, scheduled));
}

const keyOfProbe = freshNumbers();

export const sequentialWorkload: Workload = {
  name: 'sequential',
  summary:
    'Inserts rows in order and reads them in reverse. Checks that a read which sees a row also sees all earlier ones.',
  service: 'rows',
  checksAnyOps: true,
  create: ({ spec }) => ({
    generator: ops(0, new Map()),
    probes: [
      { f: 'write', generator: each((context) => writeOp(`recovery ${keyOfProbe(context)}`, 0)) },
      { f: 'read', generator: each(() => readOp('recovery')) },
    ],
    finalReads: finalReads(spec, {
      range(context) {
        const { count } = startedKeys(context);
        return [Math.max(0, count - finalKeysMax), count];
      },
      read: readOp,
    }),
    adapted: inRowOrder,
    checkers: [sequential],
  }),
};
