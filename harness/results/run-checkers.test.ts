import { expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import type { Nemesis } from '../parts/test-parts.ts';
import { defaultSpec, type TestSpec } from '../spec/spec.ts';
import { faultObstacles } from './run-checkers.ts';

const nemesis = (name: string, nodesMin?: number): Nemesis =>
  ({ name, ...(nodesMin === undefined ? {} : { nodesMin }) }) as Nemesis;

const hindrances = (settings: Partial<TestSpec>): readonly string[] =>
  faultObstacles({ ...defaultSpec('raft', 'register', 1), ...settings }, [nemesis('partition', 2), nemesis('kill')]);

test('reports nothing for an ordinary run or a very short simulated one', () => {
  expect(hindrances({})).toEqual([]);
  expect(hindrances({ timeLimitMs: 1 })).toEqual([]);
  expect(hindrances({ timeLimitMs: 20_000, runtime: 'docker' })).toEqual([]);
});

test('reports a nemesis that needs more nodes than the cluster has', () => {
  expect(hindrances({ nodes: 1 })).toEqual([mentioning('partition', '2 nodes', 1)]);
});

test('reports a real-time run that is too short for its faults', () => {
  expect(hindrances({ timeLimitMs: 500, runtime: 'docker' })).toEqual([
    mentioning('partition, kill', '1 s', 'docker', '0.5 s'),
  ]);
});
