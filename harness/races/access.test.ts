import { expect, test } from 'vitest';
import { AccessReader, conflicts } from './access.ts';

const read = (protocol, text) => new AccessReader().read(protocol, 'cache', '', text);

test.each([
  [
    'SELECT "o"."id" FROM "public"."Order" "o" LEFT JOIN lines l ON l.o = o.id WHERE id = $1 FOR UPDATE [1]',
    ['Order', 'lines'],
    [],
  ],
  ['select a, b from X, app.y where a is distinct from b', ['x', 'app.y'], []],
  ["INSERT INTO t (a, b) SELECT a, 'from z' FROM u ON CONFLICT (a) DO UPDATE SET b = 1", ['u'], ['t']],
  ['WITH gone AS (DELETE FROM ONLY t USING u RETURNING *) UPDATE v SET n = 1', ['u'], ['t', 'v']],
  ['SELECT transfer($1, $2)', [], ['transfer()']],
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
  const send = (connection, sql) => reader.read('postgres', 'db', connection, sql);
  for (const connection of 'ab') send(connection, 'BEGIN');
  expect(send('a', 'UPDATE t SET n = 2').commits).toBe(false);
  send('a', 'ROLLBACK TO SAVEPOINT s');
  expect(send('b', 'COMMIT')).toMatchObject({ site: 'COMMIT', commits: false });
  expect(send('a', 'COMMIT')).toMatchObject({ site: 'COMMIT after UPDATE t SET n = *', writes: ['t'], commits: true });
});
