import { expect, test } from 'vitest';
import { LeaderFollowing } from './leader-following.ts';

function cluster(isDeclared = true) {
  const following = new LeaderFollowing(['n1', 'n2', 'n3'], (f) => f === 'read', isDeclared);
  const complete =
    (type, error) =>
    (f, ...nodes) => {
      for (const node of nodes) following.record({ process: 0, type, f, node, time: 0, error });
    };
  const fault = () => following.record({ process: 'nemesis', type: 'info', f: 'kill' });
  return { following, serve: complete('ok'), refuse: complete('info', 'MOVED'), fault };
}

test('a refused client moves to the leader, and later tries its own node once', () => {
  const { following, serve, refuse } = cluster();
  refuse('write', 'n1');
  serve('write', 'n3');
  expect([1, 2e9, 2e9].map((time) => following.choose('write', 'n1', time, true))).toEqual(['n3', 'n1', 'n3']);
});

test('a deposed leader keeps getting reads', () => {
  const { following, serve, refuse } = cluster();
  serve('read', 'n1', 'n2');
  refuse('write', 'n1');
  serve('write', 'n2');
  expect(['read', 'write'].map((f) => following.choose(f, 'n1', 1, true))).toEqual(['n1', 'n2']);
});

test('if every node served before the faults, a client must recover on its own node', () => {
  const { following, serve, refuse, fault } = cluster();
  serve('write', 'n1', 'n2', 'n3');
  fault();
  refuse('write', 'n1');
  expect([true, false].map((isUnderLoad) => following.choose('write', 'n1', 1, isUnderLoad))).toEqual(['n3', 'n1']);
});

test.for([
  ['all other nodes refuse', false, ['n2', 'n3'], 'n1'],
  ['only one node refuses', false, ['n2'], 'n2'],
  ['they refuse only after a fault', true, ['n2', 'n3'], 'n2'],
])('without a declaration, if %s', ([, isAfterFault, nodes, expected]) => {
  const { following, serve, refuse, fault } = cluster(false);
  serve('write', 'n1');
  if (isAfterFault) fault();
  refuse('write', ...nodes, ...nodes);
  expect(following.choose('write', 'n2', 1, false)).toBe(expected);
});

test('without a declaration, early conflicts do not make followers of nodes that all accept writes', () => {
  const { following, serve, refuse, fault } = cluster(false);
  refuse('write', 'n2');
  fault();
  serve('write', 'n1', 'n2', 'n3', 'n1', 'n2');
  refuse('write', 'n2', 'n3', 'n3');
  expect(following.choose('write', 'n2', 1, false)).toBe('n2');
});
