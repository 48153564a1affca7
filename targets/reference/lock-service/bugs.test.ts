/** Checks that clients observe each bug within a few seeds. */
import { describe, expect, test } from 'vitest';
import type { NodeSystem } from '../../../node-contract/system.ts';
import { firstFailingSeed } from '../../../workloads/testing/on-raft.ts';
import { bugs } from './bugs.ts';
import { lockService } from './system.ts';

const system = lockService as unknown as NodeSystem;

/** For each bug: the workload, the checker that detects it, and any extra settings. */
const detections: Readonly<Record<string, readonly [workload: string, checker: string, settings?: object]>> = {
  'sequencer-ignored': ['fencing', 'exclusion-by-sequencer'],
  'sequencer-by-master': ['fencing', 'exclusion-by-sequencer'],
  'impatient-master': ['fencing', 'exclusion-by-lease'],
  'unconfirmed-master': ['register', 'linearizable'],
  'ignores-jeopardy': [
    'fencing',
    'exclusion-by-lease',
    { nemesis: ['partition'], options: { 'target-option': 'lease-ms=500' } },
  ],
  'impatient-change': ['register', 'linearizable'],
  'cachable-while-changing': ['register', 'linearizable'],
  'caches-overtaken-read': ['register', 'linearizable'],
  'cache-outlives-master': ['register', 'linearizable'],
};

describe('a bug is detected within a few seeds', () => {
  test.each(bugs.map(({ name }) => name))('%s', async (bug) => {
    const [workload, checker, settings] = detections[bug]!;
    expect(await firstFailingSeed({ system, workload, bug, nodes: 3, ...settings }, checker, 30)).toBeDefined();
  });
});
