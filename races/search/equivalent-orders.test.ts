import { expect, test } from 'vitest';
import { withEquivalentsPostponed } from './equivalent-orders.ts';
import { ordersOf } from './orders.ts';

const statement = (site, fields) => ({
  site,
  protocol: 'postgres',
  reads: [],
  writes: [],
  commits: false,
  responseDigest: 'same',
  ...fields,
});
const read = (table, fields) => statement(`read ${table}`, { verb: 'select', reads: [table], ...fields });
const insert = (table) => statement(`insert ${table}`, { verb: 'insert', writes: [table], commits: true });

function transaction(...statements) {
  const writes = statements.flatMap((each) => each.writes);
  const commit = statement('commit', { verb: 'commit', writes, commits: true });
  return [...statements.map((each) => ({ ...each, commits: false })), commit].map((each) => ({
    ...each,
    transaction: 1,
  }));
}

/** @param affected The sites whose responses differ if the request runs second. */
const course = (asFirst, ...affected) => ({
  asFirst,
  asSecond: asFirst.map((each) => (affected.includes(each.site) ? { ...each, responseDigest: 'other' } : each)),
});

function firstStageOf(...courses) {
  const orders = [0, 1].flatMap((first) => ordersOf(first, courses[first].asFirst, courses[1 - first].asFirst));
  const staged = withEquivalentsPostponed(orders, courses);
  expect(staged.map(({ holds }) => holds)).toEqual(orders.map(({ holds }) => holds));
  return staged
    .filter(({ stage, needsSharedConnection }) => stage === 'first-writes' && !needsSharedConnection)
    .map(({ first, holds }) => `${first} ${holds[0].site}`);
}

const onA = [read('a'), read('b'), ...transaction(insert('a'))];
const onB = [read('a'), read('b'), ...transaction(insert('b'))];
const allOrders = ['0 insert a', '0 commit', '1 insert b', '1 commit'];

test('requests that do not affect each other overlap only once', () => {
  expect(firstStageOf(course(onA), course(onB))).toEqual(['0 insert a']);
});

test('only a request that has read stale data is held', () => {
  expect(firstStageOf(course(onA), course(onB, 'read a'))).toEqual(['1 insert b']);
  expect(firstStageOf(course(onA, 'read b'), course(onB, 'read a'))).toEqual(['0 insert a', '1 insert b']);
});

test('a commit is held if its transaction reads what the other request changes', () => {
  const checksLate = [read('a'), ...transaction(insert('a'), read('b'))];
  expect(firstStageOf(course(checksLate, 'read b'), course(onB))).toEqual(['0 commit']);
});

test('a commit is held if the other request may wait for it after a stale read', () => {
  const waitsLate = [read('b'), ...transaction(insert('b'), read('a'), insert('a'))];
  expect(firstStageOf(course(onA), course(waitsLate, 'read a'))).toContain('0 commit');
});

test('a commit is held if an equal response may hide that a write has met other rows', () => {
  const replaces = transaction(statement('delete a', { verb: 'delete', writes: ['a'] }), insert('a'));
  expect(firstStageOf(course(replaces), course(replaces))).toContain('0 commit');
  const copies = transaction({ ...insert('a'), reads: ['b'] });
  expect(firstStageOf(course(copies), course(onB))).toEqual(['0 commit']);
});

test('a hold between two commits stays, because the other request sees a state that no serial run has', () => {
  const twoSteps = [read('a'), insert('a'), insert('c')];
  expect(firstStageOf(course(twoSteps), course(onB))).toEqual(['0 insert c']);
});

test('a view may hide the table that makes a response differ', () => {
  const ofView = [read('view'), ...onA];
  expect(firstStageOf(course(ofView, 'read view'), course(onB, 'read a'))).toEqual(['0 insert a', '1 insert b']);
});

test('a statement that only the first request sends counts if it reads what the other writes', () => {
  const withCache = (table) => ({ asFirst: [read(table, { site: 'cached' }), ...onA], asSecond: onA });
  expect(firstStageOf(withCache('pg_type'), course(onB, 'read a'))).toEqual(['1 insert b']);
  expect(firstStageOf(withCache('b'), course(onB, 'read a'))).toEqual(['0 insert a', '1 insert b']);
});

test.each([
  ['take a lock or keep a snapshot', { pinsData: true }],
  ['have unknown responses', { responseDigest: undefined }],
  ['go to MySQL', { protocol: 'mysql' }],
  ['write after the reply', { isAfterReply: true }],
])('nothing is postponed if the statements %s', (_, fields) => {
  const courses = [onA, onB].map((statements) => course(statements.map((each) => ({ ...each, ...fields }))));
  expect(firstStageOf(...courses)).toEqual(allOrders);
});
