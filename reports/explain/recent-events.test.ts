import { expect, test } from 'vitest';
import type { KeyFailure } from '../../checkers/linearizable/evidence.ts';
import { linesOf } from '../testing/sample.ts';
import { describeRecentEvents, eventsBetween } from './recent-events.ts';

const stretch = { fromNs: 9.9e9, toNs: 10e9 };
/** Parses comma-separated changes of the form `MS NODE ROLE`. */
const changesOf = (text) =>
  text.split(', ').map((change) => {
    const [ms, node, role] = change.split(' ');
    return { time: Number(ms) * 1e6, node, role, term: 1, primary: role === 'leader' };
  });

const sentenceAfter = (changes) => describeRecentEvents(['n2'], stretch, changesOf(changes), []);

test('describes recent crashes, restarts, and leader changes', () => {
  const cases = [
    '9000 n2 down, 9950 n2 follower',
    '9950 n2 down',
    '0 n2 follower, 9990 n2 leader, 10001 n2 follower',
    '0 n2 follower, 100 n2 leader, 9000 n2 paused, 9980 n2 leader',
    '0 n1 follower, 100 n2 leader, 9900 n1 leader, 9970 n2 follower',
    '0 n1 leader, 9000 n1 down, 9950 n1 leader',
    '9000 n2 down, 10000 n2 follower',
    '0 n2 follower, 10000 n2 leader',
  ];
  expect(cases.map((changes) => `${changes} → ${sentenceAfter(changes)}`)).toMatchSnapshot();
});

test.each([
  ['the restart of an unrelated follower', '9000 n1 down, 9950 n1 follower'],
  ['a restart long ago', '1000 n2 down, 2000 n2 follower'],
  ['a node that started as the leader', '9990 n2 leader'],
])('ignores %s', (_, changes) => {
  expect(sentenceAfter(changes)).toBeUndefined();
});

test("names the most recently healed fault, unless a node's clause covers it", () => {
  const partition = { f: 'partition', label: 'partition one', nodes: [], healed: true, endNs: 9.92e9 };
  const kill = { f: 'kill', label: 'kill n2', nodes: ['n2'], healed: true, endNs: 9.95e9 };
  const windows = [partition, kill, { ...partition, endNs: 11e9 }];
  expect(describeRecentEvents(['n2'], stretch, changesOf('9000 n2 down, 9950 n2 follower'), windows)).toMatch(
    /, the partition .* 80 ms [^;]*; n2 .* 50 ms [^;]*$/,
  );
  expect(describeRecentEvents(['n2'], stretch, [], windows)).toMatch(/^[^;]*"kill n2" .* 50 ms [^;]*$/);
});

test('does not say that the partition had healed if another is active', () => {
  const partition = { f: 'partition', label: 'partition one', nodes: [], healed: true, startNs: 9e9, endNs: 9.92e9 };
  const next = { ...partition, label: 'partition halves', startNs: 9.95e9, endNs: 11e9 };
  expect(describeRecentEvents(['n2'], stretch, [], [partition, next])).toBeUndefined();
});

test('calls a primary by its role only if the role implies it', () => {
  const flips = (role, ...times) => times.map((ms, i) => ({ time: ms * 1e6, node: 'n2', role, primary: i % 2 === 1 }));
  const sentenceOf = (changes) => describeRecentEvents(['n2'], stretch, changes, []);
  expect(sentenceOf(flips('broker', 0, 9902))).toContain('n2 had been a primary for 98 ms');
  expect(sentenceOf(flips('broker', 0, 9902, 9990))).toContain('n2 had stopped being a primary 10 ms earlier');
  expect(sentenceOf([...flips('acceptor', 0), flips('proposer', 0, 9902)[1]])).toContain('been proposer for 98 ms');
});

test('says nothing about changes that may have followed the violation', () => {
  const changes = changesOf('0 n1 follower, 9000 n2 down, 9900 n1 leader, 10000 n1 follower, 10000 n2 follower');
  expect(describeRecentEvents(['n2'], stretch, changes, [], 10e9 - 1000)).toMatch(/\), n2 had crashed 1 s earlier\.$/);
});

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
