import { expect, test } from 'vitest';
import { defaultSpec } from '../harness/spec.ts';
import { smallerClusters } from './smaller-cluster.ts';

const specOf = (nodes, schedule) => ({
  ...defaultSpec('raft', 'register', 1, nodes),
  schedule: { file: 'schedule.yaml', options: [], faults: [], ...schedule },
});

test('nodes that nobody asks go with their faults and steps, and the others move up', () => {
  const [smallest] = smallerClusters(
    specOf(5, {
      faults: ['at 1 s cut n1 n2 from n3 n4 n5', 'at 2 s kill n4', 'at 3 s kill n2 n5'],
      steps: ['at 1 s deliver n3>n5 vote', 'at 1 s deliver n2>n5 vote', 'at 2 s sync n4', 'at 2 s remove n5 by n3'],
      ops: ['at 1 s client 0 write 1 of 0', 'at 2 s client 7 read of 0', 'at 3 s client 4 read of 0'],
    }),
  );
  expect(smallest).toMatchObject({
    nodes: 3,
    concurrency: 5,
    schedule: {
      faults: ['at 1 s isolate n1', 'at 3 s kill n3'],
      steps: ['at 1 s deliver n2>n3 vote', 'at 2 s remove n3 by n2'],
      ops: ['at 1 s client 0 write 1 of 0', 'at 2 s client 4 read of 0', 'at 3 s client 2 read of 0'],
    },
  });
});

test('three nodes stay, with one client each, or else without those that do nothing', () => {
  const smaller = smallerClusters(specOf(3, { ops: ['at 1 s client 1 read of 0', 'at 1 s client 4 read of 0'] }));
  expect(smaller.map(({ nodes, concurrency }) => `${nodes} ${concurrency}`)).toEqual(['3 2', '3 5']);
  expect(smallerClusters(smaller[0])).toEqual([]);
});

test('no node goes where ops name some', () => {
  const smaller = smallerClusters(specOf(5, { ops: ['at 1 s client 0 commit ["n5"] of 0'] }));
  expect(new Set(smaller.map(({ nodes }) => nodes))).toEqual(new Set([5]));
});

test('a node that is isolated stays so among fewer, and so does whoever leads', () => {
  const faults = ['at 1 s isolate n4', 'at 2 s isolate leader', 'at 3 s kill leader', 'at 4 s isolate n5'];
  const [smallest] = smallerClusters(specOf(5, { faults, ops: ['at 1 s client 3 read of 0'] }));
  expect(smallest.schedule.faults).toEqual(['at 1 s isolate n3', 'at 2 s cut all-leader', 'at 3 s kill leader']);
});
