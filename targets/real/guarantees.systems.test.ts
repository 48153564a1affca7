import { expect, test } from 'vitest';
import { createRegistry } from '../../engine/registry.ts';
import { expectedOutcome } from '../../harness/parts/guarantees.ts';
import { firstPlan } from '../../harness/systems/validate-target.ts';
import { History } from '../../history/history.ts';
import { partsOf } from '../../workloads/testing/scripted.ts';
import { realSystems } from './index.ts';

const guaranteesOf = (target, options = {}) => createRegistry().targets.get(target).guaranteesWith(options);

/** Checks a history of concurrent transactions, each given as its outcome followed by its micro-ops. */
function checkConcurrent(...transactions) {
  const lines = (isInvoked) =>
    transactions.map(([type, ...value], process) => ({ process, f: 'txn', type: isInvoked ? 'invoke' : type, value }));
  const ops = [...lines(true), ...lines(false)].map((op, index) => ({ ...op, index, time: index }));
  return { 'list-append': partsOf('list-append').checkers[0].check(History.from(ops)) };
}

test.each(['postgres', 'patroni', 'mysql', 'mongodb', 'galera'])(
  '%s permits write skew but not an aborted read',
  (name) => {
    const guarantees = guaranteesOf(name, { isolation: 'repeatable-read' });
    const skew = checkConcurrent(
      ['ok', ['r', 1, null], ['append', 2, 1]],
      ['ok', ['r', 2, null], ['append', 1, 1]],
      ['ok', ['r', 1, [1]], ['r', 2, [1]]],
    );
    const aborted = checkConcurrent(['fail', ['append', 1, 1]], ['ok', ['r', 1, [1]]]);
    expect(expectedOutcome(null, guarantees, skew, ['kill'])).toBe('limit');
    expect(aborted['list-append'].valid).toBe(false);
    expect(expectedOutcome(null, guarantees, aborted, ['kill'])).toBe(null);
    expect(expectedOutcome(null, guarantees, aborted, ['bitflip'])).toBe('limit');
  },
);

const sqlTargets = [...realSystems.values()].filter(({ services }) => services.includes('rows'));

test.each(sqlTargets)('$name guarantees predicates only if its transactions are serializable', ({ name, options }) => {
  for (const isolation of options.find((option) => option.name === 'isolation')?.values ?? ['repeatable-read']) {
    const expected = (checker) =>
      expectedOutcome(null, guaranteesOf(name, { isolation }), { [checker]: { valid: false } }, []);
    const ofPredicates = isolation === 'serializable' && name !== 'galera' ? null : 'limit';
    expect(['write-skew', 'monotonic', 'sequential'].map(expected)).toEqual([ofPredicates, ofPredicates, null]);
  }
});

/** Checks a history of sequential transactions and asserts that it is invalid. */
function checkSequential(workload, ...transactions) {
  const ops = transactions
    .flatMap(([end, ...value], process) => ['invoke', end].map((type) => ({ process, f: 'txn', type, value })))
    .map((op, index) => ({ ...op, index, time: index }));
  const verdict = partsOf(workload).checkers[0].check(History.from(ops));
  expect(verdict.valid).toBe(false);
  return { [workload]: verdict };
}

test.each(['postgres', 'patroni', 'mysql', 'mongodb', 'galera'])(
  '%s does not permit reading an aborted register write',
  (name) => {
    const aborted = checkSequential('rw-register', ['fail', ['w', 1, 1]], ['ok', ['r', 1, 1]]);
    expect(expectedOutcome(null, guaranteesOf(name, { isolation: 'repeatable-read' }), aborted, ['kill'])).toBe(null);
  },
);

test.each([
  ['postgres', { synchronous_commit: 'off' }],
  ['mongodb', { w: '1' }],
])('a lost append is a known limitation of %s only with %j', (name, unsafe) => {
  const lost = checkSequential('list-append', ['ok', ['append', 1, 1]], ['ok', ['r', 1, null]]);
  const expected = (options) =>
    expectedOutcome(null, guaranteesOf(name, { isolation: 'repeatable-read', ...options }), lost, ['kill']);
  expect(expected({})).toBe(null);
  expect(expected(unsafe)).toBe('limit');
});

test.each([
  ['kafka', 'kafka'],
  ['nats', 'set'],
])('%s may lose data in a power failure, but not under milder faults', (name, checker) => {
  const expected = (...faults) => expectedOutcome(null, guaranteesOf(name), { [checker]: { valid: false } }, faults);
  expect(expected('kill', 'duplicate', 'reorder', 'corrupt', 'hold', 'bump')).toBe(null);
  expect(expected('lose-unfsynced')).toBe('limit');
});

test.each([
  ['zookeeper', { reads: 'sync' }, 'linearizable', 'hold'],
  ['hdfs', { reads: 'plain' }, 'prefix', 'hold'],
  ['postgres', { synchronous_commit: 'off' }, 'set', 'kill'],
])('%s with %j must tolerate duplicated and reordered packets', (name, options, checker, excuse) => {
  const expected = (...faults) =>
    expectedOutcome(null, guaranteesOf(name, options), { [checker]: { valid: false } }, faults);
  expect(expected('duplicate', 'reorder')).toBe(null);
  expect(expected(excuse)).toBe('limit');
});

test('a paused patroni may serve a stale read but not an aborted one', () => {
  const expected = (verdicts) => expectedOutcome(null, guaranteesOf('patroni'), verdicts, ['pause']);
  expect(expected(checkSequential('list-append', ['ok', ['append', 1, 1]], ['ok', ['r', 1, null]]))).toBe('limit');
  expect(expected(checkSequential('list-append', ['fail', ['append', 1, 1]], ['ok', ['r', 1, [1]]]))).toBe(null);
});

test.each([
  [3, 'always', 'limit'],
  [1, 'everysec', 'limit'],
  [1, 'always', null],
])(
  'data loss after a power failure on %d Redis nodes with appendfsync=%s is classified as %s',
  (nodes, appendfsync, expected) => {
    const guarantees = createRegistry().targets.get('redis').guaranteesWith({ appendfsync }, 'set', false, nodes);
    expect(expectedOutcome(null, guarantees, { set: { valid: false } }, ['kill', 'lose-unfsynced'])).toBe(expected);
  },
);

test.each(['serializable', 'repeatable-read'])(
  'patroni at %s may lose a commit that was read, but not acknowledged',
  (isolation) => {
    const expected = (verdicts, faults = ['kill'], options = {}) =>
      expectedOutcome(null, guaranteesOf('patroni', { isolation, ...options }), verdicts, faults);
    const readThenLost = checkSequential(
      'list-append',
      ['info', ['append', 1, 1]],
      ['ok', ['r', 1, [1]]],
      ['ok', ['append', 1, 2]],
      ['ok', ['r', 1, [2]]],
    );
    expect(expected(readThenLost)).toBe('limit');
    expect(expected(readThenLost, [])).toBe(null);
    expect(expected({ linearizable: { valid: false } })).toBe('limit');
    expect(expected({ set: { valid: false } })).toBe(null);
    expect(expected({ set: { valid: false } }, ['kill'], { synchronous_mode: 'off' })).toBe('limit');
  },
);

test('every third-party system reports its version', () => {
  const silent = [...realSystems.values()].filter(({ version, versionInLog }) => !version && !versionInLog);
  expect(silent.map(({ name }) => name)).toEqual([]);
});

test('mongod starts without the per-CPU caches that fail on Linux 6.19', () => {
  expect(firstPlan(realSystems.get('mongodb')).environment).toEqual({ GLIBC_TUNABLES: 'glibc.pthread.rseq=1' });
});
