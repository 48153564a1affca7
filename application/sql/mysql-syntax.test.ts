import { beforeAll, expect, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { maskCredentials } from '../../harness/secrets/secrets.ts';
import { maskMysqlError, statementText } from '../credentials/sql-secrets.ts';
import { AccessReader } from '../statements/access.ts';
import { SqlFootprints } from '../statements/sql-footprint.ts';
import { mysqlStatementsOf } from './mysql-statements.ts';
import { inStandardNotation } from './mysql-syntax.ts';
import { shortRequest } from './short-sql.ts';
import { sqlEffectOf } from './sql-effect.ts';
import { loadSqlParser } from './sql-parser.ts';

beforeAll(loadSqlParser);

test.each([
  [String.raw`SELECT 'it\'s', "a ""b"" \\", '50\%' FROM t`, String.raw`SELECT 'it''s', 'a "b" \', '50\%' FROM t`],
  ["SELECT ?, '?', `?`, ? # why?\n", "SELECT $1, '?', `?`, $2 -- why?\n"],
  ['SELECT "a" FROM "t" WHERE "b" = ?', 'SELECT "a" FROM "t" WHERE "b" = $1'],
  ['SELECT 1--1 /* a /* b */', 'SELECT 1- -1 /* a / * b */'],
  [String.raw`SELECT _binary'a\0b'`, "SELECT _binary'(binary)'"],
])('records %s in standard notation', (sql, expected) => expect(inStandardNotation(sql)).toBe(expected));

test.each([
  ['INSERT INTO `u` (`name`, `password`) VALUES (?, ?)', ['ann', 'hunter22']],
  [String.raw`INSERT IGNORE u (name, password) VALUE ("ann\"", "hunter22")`],
  [String.raw`REPLACE INTO u (name, api_key) VALUES ('ann', 'a\'hunter22')`],
  ['INSERT INTO u SET `name` = ?, `password` = ?', ['ann', 'hunter22']],
  [String.raw`UPDATE u SET name = 'ann', ${'`password`'} = 'a\' hunter22'`],
  ["INSERT INTO u (name) VALUES ('ann') ON DUPLICATE KEY UPDATE `token` = ?", ['hunter22']],
  ["UPDATE u SET `password` = _binary'hunter22' WHERE name = 'ann'"],
  ["SELECT 1 FROM u WHERE name = LOWER('ann') AND password = SHA2('hunter22', 256)"],
  ["SELECT 1 FROM u WHERE name = 'ann' AND token = BINARY ?", ['hunter22']],
  ["CREATE USER ann IDENTIFIED BY 'hunter22'"],
])('masks the secret in %s', (sql, parameters = []) => {
  const shown = maskCredentials(statementText(inStandardNotation(sql), parameters));
  expect(shown).toContain('ann');
  expect(shown).not.toContain('hunter22');
});

test.each([
  ["Duplicate entry 'hunter22' for key 'users.api_token'", "Duplicate entry '***' for key 'users.api_token'"],
  ["Duplicate entry 'ann' for key 'PRIMARY'", "Duplicate entry 'ann' for key 'PRIMARY'"],
  ["the right syntax to use near 'VALUS ('hunter22')' at line 1", "the right syntax to use near 'VALUS (…' at line 1"],
])('masks the error %s', (message, expected) => expect(maskMysqlError(message)).toBe(expected));

test.each([
  [
    'SELECT * FROM `app`.`Users` AS `u` STRAIGHT_JOIN Teams USE INDEX (a, b) LOCK IN SHARE MODE',
    ['Users', 'Teams'],
    [],
  ],
  ['INSERT IGNORE logs (a) SELECT a FROM t ON DUPLICATE KEY UPDATE a = 1, b = 2', ['t'], ['logs']],
  ['REPLACE INTO `t` VALUES (1)', [], ['t']],
  ['UPDATE LOW_PRIORITY IGNORE t SET a = 1', [], ['t']],
  ['DELETE a FROM t a JOIN u b ON a.id = b.id', ['u'], ['t']],
  ['DELETE b FROM t a JOIN u AS b ON a.id = b.id', ['t'], ['u']],
  ['UPDATE t a JOIN `u` b ON a.id = b.id SET b.n = IF(a.n, a.m, 1)', ['t'], ['u']],
  ['UPDATE t, u SET t.n = 1, u.n = 2 WHERE t.id = u.id', [], ['t', 'u']],
  ['UPDATE t JOIN u USING (id) SET n = 1', [], ['t', 'u']],
  ['SELECT n INTO @n FROM t; UPDATE user SET n = @n', ['t'], ['user']],
  ['SELECT * FROM user WHERE email = $1', ['user'], []],
  ['SELECT u.id FROM roles r JOIN user AS u ON u.id = r.user', ['roles', 'user'], []],
  ['INSERT INTO t (a) SELECT 1 FROM u, user RETURNING a', ['u', 'user'], ['t']],
  ["PREPARE s FROM 'UPDATE t SET n = ?'; EXECUTE s USING @n", [], ['t']],
  ['CALL refill', [], ['refill()']],
  ["SELECT GET_LOCK('a', 1)", [], ['GET_LOCK()']],
  ['SELECT LAST_INSERT_ID()', [], []],
  ['SHOW FULL COLUMNS FROM `t`', [], []],
])('finds the tables of %s', (sql, reads, writes) => {
  expect(new SqlFootprints('mysql').of(sql)).toMatchObject({ reads, writes });
});

test('follows the transactions of a session without autocommit', () => {
  const reader = new AccessReader();
  const statements = ['UPDATE t SET a = 1', 'COMMIT', 'SELECT a FROM t', 'UPDATE t SET a = 2', 'SET autocommit=1'];
  const accesses = statements.map((sql) =>
    reader.read('db', '1', { text: sql, decoded: { protocol: 'mysql', sql, state: 'implicit' } }),
  );
  expect(accesses.map(({ transaction, commits }) => `${transaction} ${commits}`)).toEqual([
    '1 false',
    '1 true',
    '2 false',
    '2 false',
    '2 true',
  ]);
});

const columns = Array.from({ length: 12 }, (_, i) => `\`u\`.\`column_${i}\``).join(', ');

test.each([
  [
    `SELECT SQL_CALC_FOUND_ROWS ${columns} FROM \`user\` \`u\` WHERE \`u\`.\`id\` = $1 LIMIT 0, 1 LOCK IN SHARE MODE [7]`,
    'SELECT SQL_CALC_FOUND_ROWS … FROM user WHERE id = 7 LIMIT 0, 1 LOCK IN SHARE MODE',
  ],
  [
    `INSERT INTO \`t\` (\`a\`) VALUES ${Array(30).fill('(1)').join(', ')} ON DUPLICATE KEY UPDATE \`a\` = \`a\` + 1`,
    'INSERT INTO t (a) VALUES (1), … ON DUPLICATE KEY UPDATE a = a + 1',
  ],
])('shortens MySQL by its structure', (sql, expected) => expect(shortRequest(sql, 90)).toBe(expected));

test('reads the effects of MySQL', () => {
  expect(
    sqlEffectOf({
      parameters: ['5'],
      sql: "UPDATE IGNORE `t` SET `t`.`a` = $1, b = 'limit 1' WHERE `t`.`id` = 2 LIMIT 1",
    }),
  ).toEqual({
    verb: 'update',
    isKeyComplete: true,
    key: new Map([['id', '2']]),
    assigned: new Map(Object.entries({ a: '5', b: 'limit 1' })),
  });
  const inserts = [
    'REPLACE INTO t VALUES (1)',
    'INSERT IGNORE INTO t VALUES (1)',
    'INSERT INTO `t` VALUES (1) ON DUPLICATE KEY UPDATE a = 2',
  ];
  for (const sql of inserts) expect(sqlEffectOf({ sql, parameters: [] }).verb).toBe('upsert');
});

test('splits a file as the client does, and keeps the body of a routine together', () => {
  const trigger =
    'CREATE TRIGGER t AFTER INSERT ON u FOR EACH ROW BEGIN IF a THEN SET b = CASE a WHEN 1 THEN 2 END; END IF; END';
  const statements = ['/*!40101 SET NAMES utf8 */', String.raw`INSERT INTO t VALUES ('a\';', ";")`, 'BEGIN', trigger];
  const sql = `/*M!999999\\- sandbox */\n# a;\n${statements.join(';\n')};\ndelimiter $$\nDO 1; DO a$$\nDELIMITER ;\nDO 2`;
  expect([...mysqlStatementsOf(sql, 'a.sql')].map(({ line, text }) => [line, text])).toEqual([
    ...statements.map((text, i) => [3 + i, text]),
    [8, 'DO 1; DO a'],
    [10, 'DO 2'],
  ]);
  expect(() => [...mysqlStatementsOf('DO 1;\nsource b.sql', 'a.sql')]).toThrow(errorWith('unsupported', 'a.sql:2'));
});
