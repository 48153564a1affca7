import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { readSqlFile, statementsOf } from './sql-statements.ts';

const split = (sql) => [...statementsOf(sql, 'a.sql')];

test.for([
  "SELECT 'a;b', 'it''s;'",
  "SELECT E'\\';', 'c:\\'",
  'SELECT "a;b"',
  'SELECT 1 /* a; /* nested; */ b; */ + 2',
  "SELECT 1 -- it's;\n + 2",
  'DO $$ BEGIN PERFORM 1; END $$',
  'DO $body$ SELECT $$;$$; $body$',
  'SELECT a$b$, $1',
  'SELECT CASE WHEN a THEN 1 END',
  'SELECT t.case, 1 AS case',
  'CREATE RULE r AS ON INSERT TO t DO (NOTIFY a; NOTIFY b)',
  'CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT CASE WHEN a THEN 1 END; SELECT 2; END',
  'BEGIN',
  'END',
])('%j is one statement', (sql) => {
  expect(split(`${sql};;\nSELECT 2`).map(({ text }) => text)).toEqual([sql, 'SELECT 2']);
});

test.for(['\n', '\r\n', '\r'])('statements have their lines and comments with the line ending %j', (ending) => {
  expect(split(['-- one', 'A;', '', '/* no */ -- two', 'B', 'C; D;', '-- last'].join(ending))).toEqual([
    { text: 'A', line: 2, comments: ['one'] },
    { text: `B${ending}C`, line: 5, comments: ['two'] },
    { text: 'D', line: 6, comments: [] },
  ]);
});

test.for(['\n', '\r\n', '\r'])('the rows of COPY are not SQL, with the line ending %j', (ending) => {
  const sql = ['COPY t FROM stdin;', "it's;\t\\N", '\\.', 'COPY u FROM stdin;', '\\.', 'A'].join(ending);
  expect(split(sql)).toMatchObject([{ rows: `it's;\t\\N${ending}` }, { rows: '', line: 4 }, { text: 'A', line: 6 }]);
});

test.for(["SELECT 'a; B", 'SELECT (1; B', 'SELECT $$; B'])('the unclosed %j is left to the server', (sql) => {
  expect(split(sql)).toMatchObject([{ text: sql }]);
});

test('commands of psql are refused, except for those around a dump', () => {
  expect(split('\\restrict key\nA;\n\\unrestrict key\n')).toMatchObject([{ text: 'A' }]);
  expect(() => split('A;\n\\connect shop\n')).toThrow(errorWith('unsupported', 'a.sql:2', '\\connect'));
});

test('a file may have a byte order mark or be in UTF-16, but not in Latin-1', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ftest-sql-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const read = (bytes) => {
    writeFileSync(join(folder, 'a.sql'), bytes);
    return readSqlFile(join(folder, 'a.sql'));
  };
  const wide = () => Buffer.from('\ufeffé;', 'utf16le');
  expect([Buffer.from('\ufeffé;'), wide(), wide().swap16()].map(read)).toEqual(['é;', 'é;', 'é;']);
  for (const encoding of ['latin1', 'utf16le']) {
    expect(() => read(Buffer.from(encoding === 'latin1' ? 'é;' : 'a;', encoding))).toThrow(
      errorWith('invalid-value', 'a.sql', 'UTF-8'),
    );
  }
});
