/**
 * Looks for writes that are observed in different orders, as in Jepsen's tests/long_fork.clj. Each key is written once,
 * in its own transaction. The writer then reads the key's group in random order, and other clients read the groups that
 * are being written.
 */
import { longFork } from '../checkers/properties/long-fork.ts';
import { each } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers, runMemory, stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import type { Random } from '../harness/support/random.ts';
import type { Process } from '../history/op.ts';
import type { Value } from '../history/value.ts';
import { finalReads } from './final-reads.ts';

/** The number of keys that are read together. */
const groupSize = 10;

/** The number of latest groups that the final reads cover. */
const finalGroupsMax = 10;

/** The number of keys that each run has written. Keys are numbered from 0. */
const keysWritten = runMemory(() => ({ count: 0 }));

const writeOp = (key: Value): OpDraft => ({ f: 'txn', value: [['w', key, 1]] });

const groupOf = (key: number): number => Math.floor(key / groupSize);

function readOp(group: number, random: Random): OpDraft {
  const keys = Array.from({ length: groupSize }, (_, i) => group * groupSize + i);
  return { f: 'txn', value: random.shuffle(keys).map((key): Value => ['r', key, null]) };
}

/**
 * @param nextKey the next key to write
 * @param written the last key written by each process that has not read that key's group yet
 */
function ops(nextKey: number, written: ReadonlyMap<Process, number>): Generator {
  return {
    op(context) {
      if (context.free.length === 0) return ['pending', this];
      const random = context.stream(stream);
      const process = context.process(random.pick(context.free));
      const writtenKey = written.get(process);
      if (writtenKey !== undefined) {
        const remaining = new Map(written);
        remaining.delete(process);
        return [{ ...readOp(groupOf(writtenKey), random), process }, ops(nextKey, remaining)];
      }
      if (nextKey > 0 && random.chance(1, 2)) {
        const group = groupOf(nextKey - 1);
        return [{ ...readOp(Math.max(0, group - random.below(2)), random), process }, this];
      }
      const memory = keysWritten(context);
      memory.count = Math.max(memory.count, nextKey + 1);
      return [{ ...writeOp(nextKey), process }, ops(nextKey + 1, new Map(written).set(process, nextKey))];
    },
    update(_context, { type, process }) {
      // A crashed process is retired, so it will never do its read.
      if (type !== 'info' || !written.has(process)) return this;
      const remaining = new Map(written);
      remaining.delete(process);
      return ops(nextKey, remaining);
    },
  };
}

const keyOfProbe = freshNumbers();
const probe = (context: Context): OpDraft => writeOp(`recovery ${keyOfProbe(context)}`);

export const longForkWorkload: Workload = {
  name: 'long-fork',
  summary:
    'Writes single keys and reads groups of them. Checks that no two reads observe two writes in opposite orders.',
  service: 'txn',
  checksAnyOps: true,
  create: ({ spec }) => ({
    generator: ops(0, new Map()),
    probes: [{ f: 'txn', generator: each(probe) }],
    finalReads: finalReads(spec, {
      range(context) {
        const groups = Math.ceil(keysWritten(context).count / groupSize);
        return [Math.max(0, groups - finalGroupsMax), groups];
      },
      read: (group, context) => readOp(group, context.stream(stream)),
    }),
    checkers: [longFork],
  }),
};
