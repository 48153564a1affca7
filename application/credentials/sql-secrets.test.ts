import { expect, test } from 'vitest';
import { registerTable } from './inserted-values.ts';
import { PostgresLogMask, statementText } from './sql-secrets.ts';

registerTable('members', ['email', 'password']);
statementText('CREATE TABLE IF NOT EXISTS app."Keys" (a numeric(4, 2), UNIQUE (a), apiToken text, note text)');
statementText('CREATE TABLE shifted (a text, b text, password text); ALTER TABLE shifted DROP COLUMN a');

test.each([
  ['INSERT INTO members VALUES ($1, $2)', ['visible', 'hid']],
  ["insert into public.MEMBERS as m values ('visible', 'hid''hid'), ('b', crypt(E'hid\\'hid', $$hid$$))", []],
  ["/* it's */ INSERT INTO members VALUES ('visible', 'hid'); INSERT INTO other (token) VALUES ('hid')", []],
  [`WITH k AS (INSERT INTO "Keys" VALUES (1, $2, $1) RETURNING *) TABLE k`, ['visible', 'hid']],
  ['INSERT INTO members VALUES ($1, NULL, $2)', ['visible', 'hidden in a new column']],
  ["INSERT INTO members SELECT 'a', $1; SELECT 'visible'", ['hidden']],
  ["INSERT INTO shifted VALUES ('b', 'hidden') RETURNING 'visible'", []],
  ["INSERT INTO members VALUES ROW('visible', 'hid'), ROW('b', 'hid')", []],
  [`SELECT 1 FROM t WHERE "token" IN ('hid''hid', $1, 'hid') AND name IN ($2)`, ['hid', 'visible']],
  ["UPDATE t SET password = CASE WHEN name = 'visible' THEN 'hid' ELSE $1 END", ['hid']],
  ['UPDATE t SET (name, password) = ($1, $2)', ['visible', 'hid']],
  ["SELECT 1 FROM t WHERE (token, name) IN (('hid', 'visible'), ('hid', 'b'))", []],
  ['SELECT 1 FROM api_token WHERE $1 = t.token AND api_token.name = $2', ['hid', 'visible']],
  ["SELECT 1 FROM t WHERE token LIKE 'hid' || '%' OR lower(api_key) = ANY($1) OR a = 'visible'", ['{hid}']],
  ["SELECT 1 FROM t WHERE a = 'visible' AND data->>'secret' IS NOT DISTINCT FROM 'hid'", []],
  ['UPDATE django_session SET expire_date = $1, session_data = $2', ['visible', 'hid']],
  ["UPDATE t SET token_balance = $1, otp_seed = coalesce($2, 'hid'), \"cardNumber\" = 'hid", ['visible', 'hid']],
])('masks %s', (sql, parameters) => {
  expect(statementText(sql, parameters)).toContain('visible');
  expect(statementText(sql, parameters)).not.toContain('hid');
});

test('shows only the short values and numbers for an unknown table', () => {
  expect(statementText("INSERT INTO unseen VALUES ($1, $2, 'paid', 'hunter22')", ['1234567', 'hunter22'])).toBe(
    "INSERT INTO unseen VALUES ($1, $2, 'paid', '***') [1234567, ***]",
  );
});

test("masks the rows and statements in PostgreSQL's log", () => {
  const log = new PostgresLogMask();
  const lines = [
    '[7] DETAIL:  Failing row contains (null, hidden).',
    '[7] DETAIL:  Key (id, api_token)=(1, hidden) already exists.',
    "[7] STATEMENT:  INSERT INTO members VALUES ('visible', 'hidden'),",
    "\t('b', 'hidden')",
    '[7] DETAIL:  Key (email)=(visible) already exists.',
    "\tat 'visible'",
  ];
  expect(lines.map((line) => log.mask(line))).toEqual(lines.map((line) => line.replace(/(1, )?hidden/, '***')));
});
