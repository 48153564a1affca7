import { expect, test } from 'vitest';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { createRegistry } from '../registry.ts';
import { withClusterCause } from './cluster-cause.ts';

test('a finding whose faults are still random gets no experiments, and says so', async () => {
  const spec = { ...defaultSpec('etcd', 'set', 1, 3), nemesis: ['lose-unfsynced'] };
  const outcome = { spec, results: { valid: false, checkers: { set: { valid: false } } } };
  const notices = [];
  const notify = (message) => notices.push(message);
  expect(await withClusterCause(outcome, [], createRegistry(), undefined, notify)).toBe(outcome);
  expect(notices).toEqual([expect.stringContaining('no experiments')]);
});
