import { beforeAll, expect, test } from 'vitest';
import { loadSqlParser } from '../../application/sql/sql-parser.ts';
import { AccessReader } from '../../application/statements/access.ts';
import { emptyOrderState } from '../model/order-state.ts';
import { agendaOf } from './agenda.ts';
import { SearchMemory } from './search-memory.ts';

beforeAll(() => loadSqlParser().then(() => {}));

function requestOf([name, script]) {
  const reader = new AccessReader();
  const read = (sql) => reader.read('db', '1', { text: sql, decoded: { protocol: 'postgres', sql, parameters: [] } });
  return { name, reply: { kind: 'ok' }, writes: ['t'], statements: script.split('; ').map(read) };
}

/** Returns a function that tests the first `count` routes of its agenda, and remembers that. */
function searches() {
  let state = emptyOrderState;
  return (routes, { count = 9, source = 'all', failing = '', isAccepting = false } = {}) => {
    const memory = new SearchMemory(state, isAccepting);
    const requests = Object.entries(routes).map(requestOf);
    const checks = requests.map((first) => ({ pair: { form: 'twice', rank: 'twice', first, second: first } }));
    memory.addRecording(source, requests);
    for (const { pair } of checks) memory.addPair(pair);
    const agenda = agendaOf(checks, 1, (pair) => memory.priorityOf(pair));
    const tested = agenda.flatMap((round) => round.checks.map(({ pair }) => pair.first.name)).slice(0, count);
    const update = memory.updateFor(
      checks.map(({ pair }) => {
        const fails = pair.first.name === failing;
        return { pair, stagesDone: Number(tested.includes(pair.first.name)), hasFinding: fails, fails };
      }),
    );
    state = { routes: { ...state.routes, ...update.routes }, pairs: { ...state.pairs, ...update.pairs } };
    return { ...memory.reasons, tested: tested.join('') };
  };
}

const lock = 'SELECT pg_advisory_xact_lock(1); ';
const safe = `BEGIN; ${lock}SELECT ${'t.a_column, '.repeat(40)}n FROM t FOR UPDATE; UPDATE t SET n = n + 1, b = true WHERE k = 'x'; COMMIT`;
const routes = { a: safe, b: safe, c: safe };
const edited = { ...routes, c: 'UPDATE t SET n = 1' };

test.each([
  [' FOR UPDATE', '', 'cab'],
  [/BEGIN; |; COMMIT/g, '', 'cab'],
  ['n + 1', '2', 'cab'],
  [lock, '', 'cab'],
  ['; UPDATE', '; COMMIT; BEGIN; UPDATE', 'cab'],
  ['BEGIN', 'BEGIN ISOLATION LEVEL SERIALIZABLE', 'cab'],
  ["true WHERE k = 'x'", "false WHERE k = 'y'", 'abc'],
  ['BEGIN', "SET TIME ZONE 'UTC'; SELECT 1; SELECT oid FROM pg_type; BEGIN", 'abc'],
  ['BEGIN', "SELECT set_config('TimeZone', 'UTC', false); SELECT version(); BEGIN", 'abc'],
])('replacing %s with "%s" gives the order %s', (from, to, order) => {
  const search = searches();
  search(routes);
  expect(search({ ...routes, c: safe.replace(from, to) }).tested).toBe(order);
});

test('short searches rotate, after any new route', () => {
  const search = searches();
  expect([1, 2, 3, 4].map(() => search(routes, { count: 1 }).tested).join('')).toBe('abca');
  expect(search({ ...routes, d: safe })).toMatchObject({ tested: 'dbca', newRoutes: ['d'], changedRoutes: [] });
});

test('a change stays first until it has passed, and its reversal is a change too', () => {
  const search = searches();
  search(routes);
  search(edited, { count: 0 });
  expect(search(edited, { failing: 'c' })).toMatchObject({ tested: 'cab', changedRoutes: [], pairsUnresolved: 1 });
  expect([search(edited).tested, search(edited).tested, search(routes).tested]).toEqual(['cab', 'abc', 'cab']);
});

test('a search of a subset neither causes nor hides a change', () => {
  const search = searches();
  search(routes);
  search({ c: edited.c }, { source: 'some' });
  expect(search(routes)).toMatchObject({ changedRoutes: [], newRoutes: [], pairsLeftOut: 0 });
  expect(search(edited).changedRoutes).toEqual(['c']);
});

test('accepting starts with the findings that a short search has shown', () => {
  const search = searches();
  search(routes, { count: 1, failing: 'a' });
  expect(search(routes, { count: 1, isAccepting: true }).tested).toBe('a');
});
