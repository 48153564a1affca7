import { expect, test } from 'vitest';
import { faultsHappened } from '../../checkers/properties/faults.ts';
import { errorWith } from '../../dev/testing/error-with.ts';
import { createRegistry } from '../../engine/registry.ts';
import { resolveTest } from '../../harness/run/resolved-test.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { History } from '../../history/history.ts';
import { SystemOperations } from './system-operations.ts';

function setUp(run) {
  const nodes = ['n1', 'n2'].map((id) => ({ id, up: true, endpoint: { node: id }, log() {} }));
  const operations = new SystemOperations([{ name: 'compact', summary: '', run }], nodes);
  const start = (everyMs = 0) => operations.start({ f: 'operate', operation: 'compact', nodes: ['n1', 'n2'], everyMs });
  return { nodes, operations, start };
}

test('repeats an operation on the nodes that are up, even after a failure, until the fault ends', async () => {
  const called = [];
  const { nodes, operations, start } = setUp(({ node }) => {
    if (called.push(node) === 1) throw new Error('no quorum');
  });
  nodes[1].up = false;
  expect(start(1).nodes).toEqual(['n1']);
  await expect.poll(() => called.length, { timeout: 30_000 }).toBeGreaterThan(2);
  const calls = await operations.end();
  expect(calls).toMatchObject([{ node: 'n1', ok: called.length - 1, failed: 1, error: 'no quorum' }]);
  expect(await operations.end()).toEqual([]);
});

test('does not wait for a call that hangs, and counts one that a kill interrupts separately', async () => {
  const signals = [];
  const { nodes, operations, start } = setUp((_, signal) => new Promise(() => signals.push(signal)));
  start();
  nodes[1].up = false;
  expect(await operations.end()).toMatchObject([
    { node: 'n1', ok: 0, failed: 1, interrupted: 0 },
    { node: 'n2', ok: 0, failed: 0, interrupted: 1 },
  ]);
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, true]);
});

test('a call that fails after its node has restarted counts as interrupted', async () => {
  const { nodes, operations, start } = setUp(() => new Promise(() => {}));
  start();
  nodes[0].startCount = 2;
  expect(await operations.end()).toMatchObject([{ interrupted: 1 }, { failed: 1 }]);
});

test.each([
  [{ ok: 0, failed: 3, interrupted: 0 }, 'unknown'],
  [{ ok: 1, failed: 3, interrupted: 0 }, true],
  [{ ok: 0, failed: 0, interrupted: 1 }, true],
])('the calls %j make the check of faults %s', (counts, valid) => {
  const values = [
    { f: 'operate' },
    { f: 'operate' },
    { f: 'end-operations' },
    { f: 'end-operations', calls: [counts] },
  ];
  const history = History.from(
    values.map((value, index) => ({ index, time: index, process: 'nemesis', type: 'info', f: value.f, value })),
  );
  expect(faultsHappened(history, [{ name: 'operation', faults: ['operate'] }]).valid).toBe(valid);
});

test('a schedule and the nemesis accept only the operations that the cluster can run', () => {
  const resolve =
    (fields, target = 'etcd') =>
    () =>
      resolveTest({ ...defaultSpec(target, 'register', 1, 1), runtime: 'docker', ...fields }, createRegistry());
  const scheduled = (name) => resolve({ schedule: { faults: [`at 1 s operate ${name} n1 every 50 ms`] } });
  expect(scheduled('compact')().faults).toEqual(['operate', 'end-operations']);
  expect(scheduled('compcat')).toThrow(errorWith('invalid-schedule', 'compcat', 'compact'));
  expect(scheduled('transfer-leader')).toThrow(errorWith('invalid-schedule', 'transfer-leader'));
  expect(resolve({ nemesis: ['operation'] }, 'mysql')).toThrow(errorWith('unsupported', 'mysql'));
});
