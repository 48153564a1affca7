import { expect, test } from 'vitest';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import { maelstromWorkloads } from './index.ts';

const nodeIds = ['n1', 'n2'];

/** Returns the verdicts on a history in which a read misses a write. `hasEnded` makes it a final read. */
function verdictsOn(name: string, f: string, shown: unknown, hasEnded: boolean): readonly unknown[] {
  const ops: Omit<Op, 'index' | 'time'>[] = [
    { process: 0, type: 'invoke', f, value: 3 },
    { process: 0, type: 'ok', f, value: 3 },
    ...(hasEnded
      ? [1, 2].map(() => ({ process: 'nemesis', type: 'info', f: 'phase', value: 'final-reads' }) as const)
      : []),
    { process: 1, type: 'invoke', f: 'read', value: null },
    { process: 1, type: 'ok', f: 'read', value: shown as never },
  ];
  const history = History.from(ops.map((op, index) => ({ ...op, index, time: index })));
  const spec = defaultSpec('program', name, 1, 2);
  const { checkers } = maelstromWorkloads.get(name)!.create({ spec, nodeIds } as never);
  return checkers.map((checker) => checker.check(history).valid);
}

test.each([
  ['broadcast', 'broadcast', []],
  ['g-set', 'add', []],
  ['g-counter', 'add', 0],
  ['pn-counter', 'add', 0],
])('%s does not report a missing write as lost if the run was interrupted', (name, f, shown) => {
  expect(verdictsOn(name, f, shown, true)).toContain(false);
  expect(verdictsOn(name, f, shown, false)).not.toContain(false);
});
