import { expect, test } from 'vitest';
import { TakeoverTimer } from './takeover.ts';

const fault = (value) => ({ process: 'nemesis', type: 'info', f: value.f, value });
const kill = fault({ f: 'kill', nodes: ['n2'] });
const cut = ['n1', 'n3'].flatMap((peer) => [
  { from: peer, to: 'n2' },
  { from: 'n2', to: peer },
]);
const isolate = fault({ f: 'partition', cut });
const op = (type, node, f = 'write') => ({ process: Number(node[1]), type, node, f });
const served = (node, f) => [op('invoke', node, f), op('ok', node, f)];

test.each([
  ['a write after the loss', [kill, ...served('n1')], { lostNode: 'n2', afterMs: 2 }],
  ['a read', [kill, ...served('n1', 'read')], { lostNode: 'n2' }],
  ['a write that began before the loss', [op('invoke', 'n1'), kill, op('ok', 'n1')], { lostNode: 'n2' }],
  ['a write after the restart', [kill, fault({ f: 'start', nodes: ['n2'] }), ...served('n1')], { lostNode: 'n2' }],
  ['a write to the isolated node', [isolate, ...served('n2')], { lostNode: 'n2' }],
  ['a write to its peer', [isolate, ...served('n2'), ...served('n3')], { lostNode: 'n2', afterMs: 4 }],
  ['a run without a fault', served('n1'), undefined],
])('the takeover of %s', (_, ops, expected) => {
  const timer = new TakeoverTimer({ isRead: (f) => f === 'read' });
  for (const [index, each] of ops.entries()) timer.record({ ...each, time: index * 1e6 });
  expect(timer.result).toEqual(expected);
});
