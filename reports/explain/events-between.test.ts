import { expect, test } from 'vitest';
import type { KeyFailure } from '../../checkers/linearizable/evidence.ts';
import { linesOf } from '../testing/sample.ts';
import { eventsBetween } from './events-between.ts';

const lines = linesOf(
  [1, 2, 3, 4].map((time, index) => ({ index, time: time * 1e9, process: 0, type: 'invoke', f: 'read', value: null })),
);
const failure = { minimal: [0], clash: { kind: 'overwritten', op: 2, by: 1 }, completion: 3 } as unknown as KeyFailure;
const window = { f: 'kill', label: 'kill n1', detail: '', nodes: ['n1'], from: 0, to: 0, healed: true };
const change = { role: 'leader', term: 4, primary: true };

test('lists only the events between the missed write and the stale read, in order', () => {
  const windows = [
    { ...window, startNs: 2.5e9, endNs: 9e9 },
    { ...window, startNs: 1e9, endNs: 2.2e9 },
  ];
  const changes = [
    { ...change, time: 3e9, node: 'n2' },
    { ...change, time: 1.5e9, node: 'n1' },
    { ...change, time: 3.1e9, node: 'n3', role: 'follower', primary: false },
  ];
  expect(eventsBetween(failure, windows, changes, lines)).toEqual([
    '2.200 s: kill n1 ends',
    '2.500 s: kill n1',
    '3.000 s: n2 becomes leader in term 4',
  ]);
});

test('lists a new leader after a fault in the same instant', () => {
  const windows = [{ ...window, startNs: 1e9, endNs: 3e9 + 1 }];
  expect(eventsBetween(failure, windows, [{ ...change, time: 3e9, node: 'n1' }], lines)).toEqual([
    '3.000 s: kill n1 ends',
    '3.000 s: n1 becomes leader in term 4',
  ]);
});

test('omits the effects of a heal in the instant of the last response', () => {
  const ops = [0, 1, 2, 3].map((index) => lines.op(index));
  const heal = { index: 4, time: 4e9 + 1, process: 'nemesis', type: 'info', f: 'phase', value: 'heal' };
  const changes = [{ ...change, time: 4e9, node: 'n1' }];
  expect(eventsBetween(failure, [], changes, lines)).toHaveLength(1);
  expect(eventsBetween(failure, [], changes, linesOf([...ops, heal]))).toEqual([]);
});

test('does not say that a leader that resumes becomes the leader', () => {
  const paused = { ...change, role: 'paused', primary: false };
  const changes = [change, paused, change].map((each, i) => ({ ...each, node: 'n1', time: 1.5e9 + i * 1e9 }));
  expect(eventsBetween(failure, [], changes, lines)).toEqual([]);
});
