import { expect, test } from 'vitest';
import { describeRecentEvents } from './recent-events.ts';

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
