import { beforeAll, expect, test } from 'vitest';
import { loadSqlParser } from '../sql/sql-parser.ts';
import { AccessReader, conflicts } from './access.ts';

beforeAll(loadSqlParser);

function requestOf(protocol, text, state) {
  const [command, ...parameters] = text.split(' ');
  return { text, decoded: protocol === 'redis' ? { protocol, command, parameters } : { protocol, sql: text, state } };
}

const read = (protocol, text) => new AccessReader().read('cache', '', requestOf(protocol, text));

/** Sends statements on one connection. Each may come with the state that the server has reported before it. */
function session(protocol, ...statements) {
  const reader = new AccessReader();
  return statements.map((each) => reader.read('db', '', requestOf(protocol, ...[each].flat())));
}

test.each([
  [
    'SELECT "o"."id" FROM "public"."Order" "o" LEFT JOIN lines l ON l.o = o.id WHERE id = $1 FOR UPDATE OF o',
    ['Order', 'lines'],
    [],
  ],
  ['select a, b from X, app.y where a is distinct from b', ['x', 'app.y'], []],
  ["INSERT INTO t (a, b) SELECT a, 'from z' FROM u ON CONFLICT (a) DO UPDATE SET b = 1", ['u'], ['t']],
  ['WITH gone AS (DELETE FROM ONLY t USING u RETURNING *) UPDATE v SET n = 1', ['u'], ['t', 'v']],
  ['SELECT transfer($1, $2)', [], ['transfer()']],
  ['SELECT charge(id) FROM t', ['t'], ['charge()']],
  ["SELECT lower(a), max(b), a LIKE 'x' ESCAPE '!', c AT TIME ZONE 'UTC' FROM t WHERE visible(id)", ['t'], []],
  ['SELECT substring(a FROM b) FROM events_2031, bücher', ['events_2031', 'bücher'], []],
  ['WITH t AS (SELECT * FROM t), w AS (SELECT 1) SELECT * FROM t, w', ['t'], []],
  [
    'DO $$ DECLARE v int; BEGIN SELECT n INTO v FROM t; IF EXISTS (SELECT FROM w) THEN UPDATE u SET n = v; END IF; END $$',
    ['t', 'w'],
    ['u', 'DO()'],
  ],
  ['PREPARE p (int) AS UPDATE t SET n = $1', [], []],
  ['PREPARE p (int) AS UPDATE t SET n = $1; EXECUTE p(1)', [], ['t']],
  ['EXECUTE p(1)', [], ['p()']],
  ['TRUNCATE t, u', [], ['t', 'u']],
  ['COPY t TO STDOUT', ['t'], []],
  ['SELECT now()', [], []],
  ['SELECT 1', [], []],
])('%s', (sql, reads, writes) => {
  expect(read('postgres', sql)).toMatchObject({ reads, writes, commits: writes.length > 0 });
});

test('Redis commands conflict by the patterns of their keys, and a script with all', () => {
  const [get, del, other, script] = ['get price:1', 'DEL a price:22', 'set stock:1 5', 'evalsha 0123abcd 0'].map(
    (text) => read('redis', text),
  );
  expect([del, other, script, get].map((each) => conflicts(get, each))).toEqual([true, false, true, false]);
});

test('a commit is named after the writes of its own connection', () => {
  const reader = new AccessReader();
  const send = (connection, sql) => reader.read('db', connection, requestOf('postgres', sql));
  for (const connection of 'ab') send(connection, 'BEGIN');
  expect(send('a', 'UPDATE t SET n = 2').commits).toBe(false);
  send('a', 'ROLLBACK TO SAVEPOINT s');
  expect(send('b', 'COMMIT')).toMatchObject({ site: 'COMMIT', commits: false });
  expect(send('a', 'COMMIT')).toMatchObject({ site: 'COMMIT after UPDATE t SET n = *', writes: ['t'], commits: true });
});

test.each([
  ['postgres', '/* a */ DELETE FROM t', 'delete', 'delete'],
  ['postgres', 'DELETE FROM t\nWHERE id = 1', 'delete', undefined],
  ['mysql', 'DELETE FROM `t` LIMIT 1', 'delete', undefined],
  ['postgres', 'BEGIN; TRUNCATE t; COMMIT', 'truncate', 'truncate'],
  ['postgres', 'DROP SCHEMA app CASCADE', 'drop', 'drop'],
  ['mysql', 'DROP TEMPORARY TABLE t', 'drop', undefined],
  ['postgres', 'WITH a AS (SELECT 1) UPDATE t SET n = 1', 'update', undefined],
  ['redis', 'FLUSHALL', 'truncate', 'truncate'],
])('in %s, %s has the verb %s', (protocol, text, verb, empties) => {
  const access = read(protocol, text);
  expect([access.verb, access.empties]).toEqual([verb, empties]);
});

test('a function of Redis may use any key', () => {
  expect(read('redis', 'FCALL take 1 stock:1')).toMatchObject({
    site: 'FCALL take',
    verb: 'call',
    writes: ['cache *'],
  });
});

const write = 'UPDATE t SET n = 1';

test.each([
  ['postgres', 'BEGIN', 'END WORK; -- done', 'commit', undefined],
  ['postgres', '/* a */ START TRANSACTION', 'ABORT', 'rollback', undefined],
  ['postgres', 'BEGIN', 'COMMIT AND CHAIN', 'commit', 2],
  ['postgres', 'BEGIN', 'COMMIT AND NO CHAIN', 'commit', undefined],
  ['postgres', 'BEGIN', 'ROLLBACK; BEGIN', 'rollback', 2],
  ['postgres', 'BEGIN', 'ROLLBACK WORK TO s', undefined, 1],
  ['postgres', 'BEGIN', "SELECT '; COMMIT'", undefined, 1],
  ['postgres', 'BEGIN', ['COMMIT', 'failed'], 'rollback', undefined],
  ['mysql', 'BEGIN', ['COMMIT', 'idle'], 'rollback', undefined],
  ['mysql', 'BEGIN', 'BEGIN NOT ATOMIC SELECT 1; END', undefined, 1],
  ['mysql', "XA START 'a'", "XA END 'a'", undefined, 1],
  ['mysql', "XA START 'a'", "XA COMMIT 'a' ONE PHASE", 'commit', undefined],
])('in %s, after %s, %s ends with %s', (protocol, begin, last, ends, nextTransaction) => {
  const [, , end, next] = session(protocol, begin, write, last, write);
  expect([end.transaction, end.ends, end.commits, next.transaction]).toEqual([
    1,
    ends,
    ends === 'commit',
    nextTransaction,
  ]);
});

test('the server decides whether a transaction is open', () => {
  const accesses = session('mysql', 'CALL start_work()', [write, 'open'], 'CALL end_work()', [write, 'idle']);
  expect(accesses.map(({ transaction }) => transaction)).toEqual([undefined, 1, 1, undefined]);
});

test('a write that only the parser finds does not rename a commit, because finding files have its site', () => {
  const commit = session('postgres', 'BEGIN', write, 'SELECT charge(id) FROM u', 'commit').at(-1);
  expect(commit).toMatchObject({ site: 'commit after UPDATE t SET n = *', writes: ['t', 'charge()'] });
});
