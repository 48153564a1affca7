import { expect, test } from 'vitest';
import { builtInTargets, createRegistry } from '../../library/registry.ts';
import { simRuntime } from '../../runtime/sim/runtime.ts';
import { unrecorded } from '../memory-journal.ts';
import { resolveTest } from '../resolved-test.ts';
import { runTest } from '../run.ts';
import { defaultSpec } from '../spec.ts';
import { registered } from './target-kind.ts';
import { describeOptions, readTargetOptions } from './target-options.ts';

const raft = builtInTargets.get('raft');

test('what is set is set, and nothing else', () => {
  expect(readTargetOptions(raft, undefined)).toEqual({});
  expect(readTargetOptions(raft, 'snapshot-every=10,sessions=50')).toEqual({ 'snapshot-every': '10', sessions: '50' });
  expect(readTargetOptions(builtInTargets.get('etcd'), undefined)).toEqual({ reads: 'linearizable', lease: 'run' });
});

test.each([
  ['snapshot-evry=10', 'unknown option of raft "snapshot-evry": did you mean snapshot-every?'],
  ['snapshot-every=0', 'snapshot-every must be a whole number from 1 to 100000, not "0": entries that are applied'],
  ['snapshot-every=1e3', 'not "1e3"'],
  ['snapshot-every', 'not ""'],
])('%s is refused', (text, message) => {
  expect(() => readTargetOptions(raft, text)).toThrow(message);
});

test('a threshold says what the correct configuration has, and within which bounds', () => {
  for (const system of builtInTargets.values()) {
    for (const { field, usual, min, max } of system.thresholds ?? []) {
      expect(system.configure(system.services[0])[field], `${system.name}: ${field}`).toBe(usual);
      expect(min <= usual && usual <= max).toBe(true);
    }
  }
  expect(describeOptions(raft)).toContain('snapshot-every=200 (1 to 100000)');
});

test('an option is a value of the configuration, and may decide what is promised', () => {
  const lenient = { property: 'linearizable', under: [] };
  const system = {
    ...raft,
    standsDamage: undefined,
    options: [{ name: 'reads', values: ['confirm', 'lease'], summary: '', field: 'reads' }],
    promisesWith: ({ reads = 'confirm' }) => (reads === 'confirm' ? raft.promises : [lenient]),
  };
  const registry = { ...createRegistry(), targets: registered([system]) };
  const testWith = (text) =>
    resolveTest({ ...defaultSpec('raft', 'register', 1), options: { 'target-option': text } }, registry);
  expect(describeOptions(system)).toContain('reads=confirm|lease');
  expect(testWith('snapshot-every=30')).toMatchObject({ config: { reads: 'confirm' }, promises: raft.promises });
  expect(testWith('reads=lease')).toMatchObject({ config: { reads: 'lease' }, promises: [lenient] });
  expect(() => testWith('reads=leas')).toThrow('did you mean lease?');
});

test('a threshold stands above what a bug sets, and decides how the target behaves', async () => {
  const snapshots = async (options, bug = null) => {
    const spec = { ...defaultSpec('raft', 'register', 1, 3), timeLimitMs: 5000, options, bug };
    const { results } = await runTest(resolveTest(spec, createRegistry()), simRuntime(), unrecorded);
    return results.marks['snapshot-taken'] ?? 0;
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
  expect(config).toMatchObject({ snapshotThreshold: 30, mistake: 'snapshot-loses-tail' });
});
