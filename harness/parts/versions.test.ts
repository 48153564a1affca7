import { expect, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { createRegistry } from '../../engine/registry.ts';
import { resolveTest } from '../run/resolved-test.ts';
import { defaultSpec } from '../spec/spec.ts';
import { bugOf, withVersion } from './versions.ts';

const testOf = (target, changes = {}) =>
  resolveTest({ ...defaultSpec(target, 'register', 1), ...changes }, createRegistry());

test('a version overrides only the settings that it names', () => {
  const raft = testOf('raft', { options: { 'target-option': 'snapshot-every=10,sessions=50' } });
  const upgraded = withVersion(raft, 'bug=stale-read,snapshot-every=20');
  expect(upgraded.spec).toMatchObject({
    bug: 'stale-read',
    options: { 'target-option': 'sessions=50,snapshot-every=20' },
  });
  expect(upgraded.config).toMatchObject({ readMode: 'leader-state', snapshotThreshold: 20, sessionsMax: 50 });
  expect(withVersion(raft, 'bug=none').config).toEqual(raft.config);
  const etcd = testOf('etcd', { runtime: 'docker' });
  expect(withVersion(etcd, 'reads=serializable').targetOptions).toMatchObject({ reads: 'serializable' });
  expect(withVersion(etcd, 'image=etcd:3.6').spec.options.image).toBe('etcd:3.6');
});

test('the previous version has the same settings, so that an upgrade can be rolled back', () => {
  const versionsOf = (target, changes) => testOf(target, changes).versions;
  const to = (version) => ({ options: { 'upgrade-to': version } });
  expect(versionsOf('raft', {})).toBeUndefined();
  expect(versionsOf('raft', { bug: 'stale-read' })).toEqual(['bug=stale-read', 'bug=none']);
  const changed = 'bug=stale-read,snapshot-every=10';
  expect(versionsOf('raft', to(changed))).toEqual(['bug=none,snapshot-every=200', changed]);
  const inDocker = { runtime: 'docker', ...to('reads=serializable,image=etcd:3.6') };
  expect(versionsOf('etcd', inDocker)).toEqual(['reads=linearizable,image=usual', 'reads=serializable,image=etcd:3.6']);
  const program = { program: { bin: './old', args: ['-v'] }, runtime: 'process', ...to('bin=./new') };
  expect(versionsOf('old', program)).toEqual(['bin=./old', 'bin=./new']);
});

test('a mixed cluster records the guarantees of every version', () => {
  const changes = { runtime: 'docker', nemesis: ['upgrade'], options: { 'upgrade-to': 'reads=serializable' } };
  const { guarantees, laterGuarantees } = testOf('etcd', changes);
  const underOf = (all) => all.find(({ property }) => property === 'linearizable').under;
  expect([guarantees, ...laterGuarantees].map(underOf)).toEqual(['all', 'all', 'never']);
});

test.each([
  ['bug=stale-raed', {}, errorWith('unknown-name', 'raft', 'stale-raed', 'stale-read')],
  ['stale-read', {}, errorWith('invalid-value', 'upgrade-to', '"stale-read"')],
  ['snapshot-evry=1', {}, errorWith('unknown-name', 'snapshot-evry', 'snapshot-every')],
  ['image=raft:2', {}, errorWith('conflict', 'image=raft:2', 'docker')],
  ['bug=x', { program: { bin: './old', args: [] }, runtime: 'process' }, errorWith('unsupported', 'bug=x', 'bin=')],
])('rejects an upgrade to %s', (version, changes, error) => {
  expect(() => testOf('raft', { ...changes, options: { 'upgrade-to': version } })).toThrow(error);
});

test('rejects a schedule that upgrades to an unknown bug', () => {
  const schedule = { file: 'faults.yaml', faults: ['at 1 s upgrade n1 to bug=stale-raed'], options: [] };
  expect(() => testOf('raft', { schedule })).toThrow(errorWith('unknown-name', 'stale-raed', 'stale-read'));
});

test('a bug counts as enabled even if only some nodes have it', () => {
  const schedule = { file: 'faults.yaml', faults: ['at 1 s upgrade n1 to bug=stale-read'], options: [] };
  const spec = defaultSpec('raft', 'register', 1);
  expect(bugOf(spec)).toBeNull();
  expect(bugOf({ ...spec, schedule })).toBe('stale-read');
  expect(bugOf({ ...spec, options: { 'upgrade-to': 'snapshot-every=1,bug=no-truncate' } })).toBe('no-truncate');
  expect(bugOf({ ...spec, bug: 'stale-read', options: { 'upgrade-to': 'bug=none' } })).toBe('stale-read');
});
