import fc from 'fast-check';
import { beforeAll, expect, test } from 'vitest';
import { statementText } from '../credentials/sql-secrets.ts';
import { shortRequest } from './short-sql.ts';
import { loadSqlParser } from './sql-parser.ts';

beforeAll(loadSqlParser);

const columns = Array.from({ length: 20 }, (_, i) => `"o"."c${i}" AS "größe😀${i}"`).join(', ');

test.each([
  ["SELECT '$1', $2, $1 /* tag */ [007, it's]", "SELECT '$1', 'it''s', '007'"],
  ['SELECT $1, $2 [{"a": 1, "b": [2, 3]}, NULL]', `SELECT '{"a": 1, "b": [2, 3]}', NULL`],
  ['SELECT $1, ARRAY [$2], a [1] FROM t [5, 6]', 'SELECT 5, ARRAY [6], a [1] FROM t'],
  ['SELECT $1, $2 [Doe, Jane, 3]', 'SELECT $1, $2 [Doe, Jane, 3]'],
  ['DELETE /items/$1 [2]', 'DELETE /items/$1 [2]'],
])('fills in the parameters of %s only if they are certain', (text, expected) => {
  expect(shortRequest(text, 80)).toBe(expected);
});

test.each([
  [
    `SELECT ${columns} FROM "public"."order" "o" WHERE (("o"."id" = $1::int)) AND (a OR b) FOR UPDATE [7]`,
    'SELECT … FROM order WHERE id = 7 AND (a OR b) FOR UPDATE',
  ],
  [
    `SELECT ${columns} FROM a o LEFT JOIN b ON b.o = o.id JOIN c ON c.o = o.id WHERE c.n = 1 ORDER BY 1, 2 FOR SHARE OF o`,
    'SELECT … FROM a o … JOIN c … WHERE c.n = 1 … FOR SHARE OF o',
  ],
  [`SELECT ${columns}, pg_advisory_lock(id) FROM o`, 'SELECT …, pg_advisory_lock(id) FROM o'],
  [
    'UPDATE "line" SET "updatedAt" = CURRENT_TIMESTAMP, "n" = $1 WHERE "id" IN ($2, 8, 9, 10) RETURNING "updatedAt" [3, 7]',
    'UPDATE line SET …, n = 3 WHERE id IN (7, 8, …) …',
  ],
  [
    'INSERT INTO pay (at, note, cents) VALUES (DEFAULT, $1, $2), (DEFAULT, 1, 2) ON CONFLICT DO NOTHING [NULL, 23]',
    'INSERT INTO pay (…, cents) VALUES (…, 23), … ON CONFLICT DO NOTHING',
  ],
  [
    `WITH next AS (SELECT ${columns} FROM o LIMIT 1 FOR UPDATE SKIP LOCKED) DELETE FROM o WHERE NOT (a AND b)`,
    'WITH next AS (SELECT … FROM o LIMIT 1 FOR UPDATE SKIP LOCKED) DELETE FROM o WHERE NOT (a AND b)',
  ],
])('keeps the table, the condition, and locks (%#)', (text, expected) => {
  expect(shortRequest(text, 50)).toBe(expected);
});

test.each(['', 'malformed ( '])('cuts a long %scondition before its lock', (start) => {
  const short = shortRequest(`SELECT a FROM t WHERE ${start}${'a = 1 OR '.repeat(99)}b FOR UPDATE NOWAIT`, 40);
  expect(short).toMatch(/^SELECT a FROM t WHERE .{20,40} … FOR UPDATE NOWAIT$/);
});

test('shows no secret at any length', () => {
  const texts = [
    statementText(`INSERT INTO u (name, password, api_key) VALUES ($1, $2, 'hush')`, ['a', 'hush']),
    statementText(`UPDATE u SET data = $1, token = 'hush' WHERE secret = $2`, ['{"password":"hush"}', 'hush']),
  ];
  for (let length = 10; length < 100; length += 5)
    for (const text of texts) expect(shortRequest(text, length)).not.toContain('hu');
});

test('gives one line of bounded length for any text', () => {
  const words = `a "b" ( ) [ ] , . :: ; $1 ' = \n FROM WHERE JOIN ON IN VALUES SET AND AS SELECT RETURNING`.split(' ');
  const starts = fc.constantFrom(`SELECT ${columns} FROM t`, 'INSERT INTO t', 'UPDATE t SET long_name = 1');
  fc.assert(
    fc.property(starts, fc.array(fc.constantFrom(...words)), (start, rest) => {
      expect(shortRequest([start, ...rest].join(' '), 20)).toMatch(/^.{1,90}$/);
    }),
  );
});

test('keeps the first wanted column that a long statement assigns', () => {
  const assignments = Array.from({ length: 30 }, (_, i) => `"column${i}" = ${i === 25 ? 'NULL' : i}`);
  const text = `UPDATE "checks" SET ${assignments.join(', ')} WHERE id = 1`;
  expect(shortRequest(text, 60)).not.toContain('column25');
  expect(shortRequest(text, 60, ['absent', 'column25'])).toContain('column25 = NULL');
});
