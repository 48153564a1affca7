import { expect, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { builtInTargets, createRegistry } from '../../engine/registry.ts';
import { simRuntime } from '../../runtime/sim/timed/runtime.ts';
import { unrecorded } from '../run/memory-journal.ts';
import { resolveTest } from '../run/resolved-test.ts';
import { runTest } from '../run/run.ts';
import { defaultSpec } from '../spec/spec.ts';
import { indexTargets } from './target-kind.ts';
import { describeOptions, readTargetOptions } from './target-options.ts';
import { completeTarget } from './validate-target.ts';

const raft = builtInTargets.get('raft');

test('returns the given options, and defaults only for third-party systems', () => {
  expect(readTargetOptions(raft, undefined)).toEqual({});
  expect(readTargetOptions(raft, 'snapshot-every=10,sessions=50')).toEqual({ 'snapshot-every': '10', sessions: '50' });
  expect(readTargetOptions(builtInTargets.get('etcd'), undefined)).toMatchObject({
    reads: 'linearizable',
    'snapshot-count': '100000',
  });
});

test("a server's plan receives its tuning parameters", () => {
  const etcd = builtInTargets.get('etcd');
  const environmentWith = (text) =>
    etcd.plan({ id: 'n1', members: [], options: readTargetOptions(etcd, text) }).environment;
  expect(environmentWith(undefined)).toEqual({});
  expect(environmentWith('snapshot-count=20')).toEqual({ ETCD_SNAPSHOT_COUNT: '20' });
  expect(() => environmentWith('snapshot-count=0')).toThrow(errorWith('invalid-value', 'snapshot-count', 1));
});

test.each([
  [{ name: 'batch', default: 5, min: 10, max: 20 }],
  [{ name: 'batch', default: 5 }],
  [{ name: 'mode', default: 5, min: 1, max: 20 }],
  [null],
])('rejects a server with the tuning parameter %j', (parameter) => {
  const definition = { name: 'mine', clientPorts: [80], plan: () => ({ command: ['x'] }), clients: { set() {} } };
  const options = [{ name: 'mode', values: ['a'] }];
  expect(() => completeTarget({ ...definition, options, tuningParameters: [parameter] })).toThrow(
    errorWith('invalid-definition', 'tuning parameter'),
  );
});

test.each([
  ['snapshot-evry=10', errorWith('unknown-name', 'raft', 'snapshot-evry', 'snapshot-every')],
  ['snapshot-every=0', errorWith('invalid-value', 'snapshot-every', 100_000, '"0"')],
  ['snapshot-every=1e3', errorWith('invalid-value', '"1e3"')],
  ['snapshot-every', errorWith('invalid-value', '""')],
])('rejects %s', (text, error) => {
  expect(() => readTargetOptions(raft, text)).toThrow(error);
});

test('every tuning parameter declares its real default, which is within its bounds', () => {
  for (const system of builtInTargets.values()) {
    for (const { field, default: initial, min, max } of system.tuningParameters ?? []) {
      if (system.kind === 'state-machine')
        expect(system.configure(system.services[0])[field], `${system.name}: ${field}`).toBe(initial);
      expect(min <= initial && initial <= max).toBe(true);
    }
  }
  expect(describeOptions(raft)).toContain('snapshot-every=200 (1 to 100000)');
});

test('an option sets a configuration field and may change the guarantees', () => {
  const lenient = { property: 'linearizable', under: [] };
  const system = {
    ...raft,
    toleratesDiskDamage: undefined,
    options: [{ name: 'reads', values: ['confirm', 'lease'], summary: '', field: 'readMode' }],
    guaranteesWith: ({ reads = 'confirm' }) => (reads === 'confirm' ? raft.guarantees : [lenient]),
  };
  const registry = { ...createRegistry(), targets: indexTargets([system]) };
  const testWith = (text) =>
    resolveTest({ ...defaultSpec('raft', 'register', 1), options: { 'target-option': text } }, registry);
  expect(describeOptions(system)).toContain('reads=confirm|lease');
  expect(testWith('snapshot-every=30')).toMatchObject({ config: { readMode: 'confirm' }, guarantees: raft.guarantees });
  expect(testWith('reads=lease')).toMatchObject({ config: { readMode: 'lease' }, guarantees: [lenient] });
  expect(() => testWith('reads=leas')).toThrow(errorWith('unknown-name', '"leas"', 'lease'));
});

test('a tuning parameter takes effect and overrides the value that a bug sets', async () => {
  const snapshots = async (options, bug = null) => {
    const spec = { ...defaultSpec('raft', 'register', 1, 3), timeLimitMs: 5000, options, bug };
    const { results } = await runTest(resolveTest(spec, createRegistry()), simRuntime(), unrecorded);
    return results.coveragePoints['snapshot-taken'] ?? 0;
  };
  expect(await snapshots({ 'target-option': 'snapshot-every=10' })).toBeGreaterThan(20 * (await snapshots({})));
  const { config } = resolveTest(
    {
      ...defaultSpec('raft', 'register', 1),
      options: { 'target-option': 'snapshot-every=30' },
      bug: 'snapshot-loses-tail',
    },
    createRegistry(),
  );
  expect(config).toMatchObject({ snapshotThreshold: 30, bug: 'snapshot-loses-tail' });
});
