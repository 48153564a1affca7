import { expect, test } from 'vitest';
import { historyOf } from '../../checkers/testing/history-of.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { checkExits, withLastExit } from './node-exits.ts';

const roles = [
  { role: 'app', nodes: ['n1', 'n2'] },
  { role: 'cache', nodes: ['cache1'] },
  { role: 'db', nodes: ['db1'] },
];
const databases = { db: { kind: 'postgres' }, cache: { kind: 'redis' } };

/** The node is down from 0.1 s to 0.4 s. */
const outageOf = (node) =>
  historyOf(`
    0 invoke read
    nemesis info kill {"nodes":["${node}"]}
    nemesis info kill {"nodes":["${node}"]}
    nemesis info start {"nodes":["${node}"]}
    nemesis info start {"nodes":["${node}"]}`);

const exitOf = (node, ms) => ({ node, code: 3, time: ms * 1e6, log: ['connection lost'] });

const check = (exits, mayExitWithout, down = 'db1') =>
  checkExits(exits, { system: { kind: 'server', databases, mayExitWithout }, roles }, outageOf(down));

test('a run without exits is valid', () => {
  expect(check([], ['db'])).toEqual({ valid: true });
});

test.each([
  [99, false],
  [100, true],
  [5400, true],
  [5401, false],
])('an exit at %i ms is excused by the outage of a declared dependency: %s', (ms, valid) => {
  expect(check([exitOf('n1', ms)], ['cache', 'db']).valid).toBe(valid);
});

test.each([
  ['the outage of an undeclared role', 'n1', ['cache'], 'db1'],
  ['the outage of its own role', 'n1', ['app'], 'n2'],
  ['a dependency, if the node is a database', 'cache1', ['db'], 'db1'],
])('an exit is not excused by %s', (_, node, mayExitWithout, down) => {
  expect(check([exitOf(node, 200)], mayExitWithout, down).valid).toBe(false);
});

test('excused exits are counted, and the others are listed', () => {
  const [excused, ...exits] = [exitOf('n1', 200), exitOf('n2', 9000), exitOf('n1', 9500)];
  expect(check([excused, ...exits], ['db'])).toEqual({
    valid: false,
    reason: mentioning('n2', 'code 3', '9.0 s', 'first of 2', 'connection lost'),
    exits,
    acceptedExits: 1,
  });
});

test('mayExitWithout is advised only for an application whose database had a fault', () => {
  expect(check([exitOf('n1', 200)]).advice).toContain("mayExitWithout: ['db']");
  expect(check([exitOf('n1', 200)], [], 'n2').advice).toBeUndefined();
  expect(check([exitOf('cache1', 200)]).advice).toBeUndefined();
});

test('a failed recovery quotes the log of a node that has stayed down after an excused exit', () => {
  const recovery = { valid: false, reason: 'no op completed' };
  const exits = [
    { node: 'n1', time: 1e9, excuse: 'disk-error', log: ['cannot sync'] },
    { node: 'n1', time: 4e9, excuse: 'incomplete-writes', log: ['the log has a gap'] },
  ];
  const reasonWith = (...roles) => {
    const changes = roles.map(([timeS, role]) => ({ node: 'n1', time: timeS * 1e9, role }));
    return withLastExit(recovery, exits, changes).reason;
  };
  expect(reasonWith([2, 'follower'], [4.1, 'down'])).toEqual(mentioning('n1', '4.0 s', 'the log has a gap'));
  expect(reasonWith([4, 'down'], [5, 'follower'])).toBe(recovery.reason);
});

test.each([
  ['the only node', ['n1'], { isLate: false }, 500, false],
  ['a member that exits at once', ['n1', 'n2'], { isLate: false }, 20_000, true],
  ['a member that has tried to join since the outage', ['n1', 'n2'], { isLate: true }, 20_000, true],
  ['a member that has served, just after the outage', ['n1', 'n2'], { isLate: true, hasServed: true }, 3000, true],
  ['a member that has served, long after the outage', ['n1', 'n2'], { isLate: true, hasServed: true }, 20_000, false],
])('decides whether to accept the failed start of %s', (_, nodeIds, retry, ms, valid) => {
  const exit = { ...exitOf('n1', ms), retry: { time: 400e6, ...retry } };
  expect(checkExits([exit], { system: { kind: 'server' }, nodeIds }, outageOf('n2')).valid).toBe(valid);
});
