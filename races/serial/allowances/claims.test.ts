import { expect, test } from 'vitest';
import { columnsNamingNodes, leaseCountersOf } from './claims.ts';

const write = (assigned, commits = true) => ({ reads: [], writes: ['t'], commits, columns: { assigned, ordered: [] } });
const poll = (...ordered) => ({ reads: ['t'], writes: [], commits: false, columns: { assigned: [], ordered } });

const change = {
  table: 't',
  before: { Until: null, n: 0, cents: 0, done: false },
  after: { Until: '2026-01-01T00:05:00Z', n: 1, cents: 500, done: true },
};
const finish = write(['done']);

test.each([
  ['a count that is committed with a lease', [write(['until', 'n', 'cents']), finish], poll('until'), ['t.n']],
  ['the same in a transaction', [write(['until'], false), write(['n']), finish], poll('until'), ['t.n']],
  ['a count after the lease', [write(['until']), write(['n']), finish], poll('until'), []],
  ['a count that the work writes too', [write(['until', 'n']), write(['n'])], poll('until'), []],
  ['a time that no poll tests', [write(['until', 'n']), finish], poll(), []],
  ['a limit without a time', [write(['n']), finish], poll('n'), []],
  ['the time of the next period', [write(['until', 'n'])], poll('until'), []],
])('%s', (_, statements, background, expected) => {
  expect(leaseCountersOf({ statements, changes: [change] }, [background])).toEqual(expected);
});

test.each([
  ['worker1', true],
  ['celery@worker1', true],
  ['host:worker1 pid:42', true],
  ['app:42', true],
  ['worker12', false],
  ['app', false],
  ['ann1@app.test', false],
  ['waiting-for-worker1', false],
  ['{"by":"worker1","cents":5}', false],
])('%s identifies a node: %s', (by, isNode) => {
  expect(columnsNamingNodes([{ table: 't', after: { by } }], ['worker1', 'app'])).toEqual(isNode ? ['t.by'] : []);
});
