import { afterEach, expect, test } from 'vitest';
import { siteNamesOf } from '../../harness/recording/site-names.ts';
import { setSecretNames } from '../../harness/secrets/credential-names.ts';
import { registerCredentials } from '../../harness/secrets/known-credentials.ts';
import { maskCredentials, maskOutput, withCredentialsMasked, withOutputMasked } from '../../harness/secrets/secrets.ts';
import { matchedSql } from '../../runtime/protocols/matched-text.ts';
import { CredentialFinder } from './credential-finder.ts';
import { statementText } from './sql-secrets.ts';

afterEach(() => setSecretNames({}));

const id = 'Zq3xK9vB-tR7mW2pL5nY8cD1';
const uuid = '3f2b8c1e-0000-4000-8000-123456789abc';
const form = { 'Content-Type': 'application/x-www-form-urlencoded' };

const message = ({ path = '/', body = '', ...headers }) => ({ path, body, headers: Object.entries(headers) });

function found(add) {
  const finder = new CredentialFinder();
  add(finder);
  return finder.values;
}

const inExchange = (request, response = {}) =>
  found((finder) => {
    finder.addHttpRequest(message(request));
    finder.addResponse(message(response));
  });

test.each([
  [{ Cookie: `theme=dark; connect.sid=s%3A${id}.c2ln%2Bbm` }, id],
  [{ Cookie: `shop="${id}--0a1b2c3d4e5f6a7b"` }, id],
  [{ Cookie: `cart=${uuid}` }, uuid],
  [{ Cookie: 'sid=plainword' }, 'plainword'],
  [{ Cookie: `session=${btoa(JSON.stringify({ token: id }))}` }, id],
  [{ Authorization: `Bearer 7|${id}` }, id],
  [{ Authorization: `Basic ${btoa('ann:open:sesame')}` }, 'open:sesame'],
  [{ body: '{"smtp_pass":"Summer2024!x"}' }, 'Summer2024!x'],
  [{ body: '{"password":{"value":"open sesame"}}' }, 'open sesame'],
  [{ 'Content-Type': 'text/xml', body: '<a><password>letmein</password></a>' }, 'letmein'],
  [{ 'Content-Type': 'text/xml', body: '<wsse:Password Type="Text">letmein</wsse:Password>' }, 'letmein'],
  [{ 'Content-Type': 'text/xml', body: '<password><![CDATA[let<mein]]></password>' }, 'let<mein'],
  [{ 'Content-Type': 'text/xml', body: '<name>password</name><value><string>letmein</string></value>' }, 'letmein'],
  [{ body: '{"password":{"first":"open sesame"}}' }, 'open sesame'],
  [{ body: '{"password_new":"open sesame"}' }, 'open sesame'],
  [{ body: JSON.stringify({ data: btoa('{"api_key":"letmein"}') }) }, 'letmein'],
  [{ path: `/a?key=${id}` }, id],
  [{ 'X-Api-Key': 'letmein' }, 'letmein'],
  [{ path: '/a?b=1&api_key=a%2Fb+cde' }, 'a/b cde'],
  [{ ...form, body: 'user%5Bpassword%5D=open+sesame' }, 'open sesame'],
  [{ body: '{"a":[{"cardNumber":4242424242424242}]}' }, '4242424242424242'],
  [{ body: '{"name":"smtp_password","value":"letmein"}' }, 'letmein'],
  [{ body: JSON.stringify({ query: 'mutation { login(password: "letmein") { id } }' }) }, 'letmein'],
  [{ body: '--b\r\nContent-Disposition: form-data; name="secret"\r\n\r\nletmein\r\n--b--' }, 'letmein'],
])('finds the credential in %j', (request, value) => expect(inExchange(request)).toContain(value));

test.each([
  { 'Set-Cookie': `a=${id}; Path=/` },
  { Location: `/verify?token=${id}` },
  { body: `{"accessToken":"${id}"}` },
  { body: `{"next":"/verify?token=${id}"}` },
])('finds the credential that %j issues', (response) => expect(inExchange({}, response)).toContain(id));

test('takes no ordinary value for a credential', () => {
  const body = JSON.stringify({
    id,
    season_pass: 'tickets',
    auth_provider: 'google',
    product_key: 'large-blue-widget',
    token_balance: 12345678901,
  });
  const request = { body, Cookie: 'theme=default-dark; tz=Europe%2FAmsterdam', 'Idempotency-Key': id };
  const response = {
    'Set-Cookie': 'sid=deleted',
    body: `{"password":["is too short"],"token":"expired","session_id":"${uuid}"}`,
  };
  expect(inExchange(request, response)).toEqual([]);
});

test.each([
  { sql: 'SELECT 1 FROM projects WHERE ping_key = $2 AND owner = $1' },
  { sql: 'INSERT INTO "session" (owner, sid) SELECT $1, $2 ON CONFLICT (sid) DO NOTHING' },
  { sql: `DELETE FROM sessions WHERE id = '${id}' AND user_id = $1` },
  { protocol: 'redis', command: 'SET', parameters: [`app:sess:${id}`, 'ck7x2m9q40000a1b2'] },
])('finds only the credential in %j', (request) => {
  const parameters = ['ck7x2m9q40000a1b2', id];
  expect(found((finder) => finder.addRequest({ protocol: 'postgres', parameters, ...request }))).toEqual([id]);
});

test('masks a credential in any spelling, as a key, and if it is cut off, but keeps sites', () => {
  const value = `it's "my" own/phrase`;
  registerCredentials([value, 'qqqqqqqq']);
  const spellings = [value, encodeURIComponent(value), JSON.stringify(value).slice(1, -1), value.replace("'", "''")];
  expect(maskOutput(`${spellings.join(' ')} ${value.slice(0, 14)}…`)).toBe('*** *** *** *** ***…');
  expect(withCredentialsMasked({ [value]: 1 })).toEqual({ '***': 1 });
  expect(withOutputMasked({ kind: 'qqqqqqqq', requests: ['GET /qqqqqqqq'] })).toEqual({
    kind: 'qqqqqqqq',
    requests: ['GET /***'],
  });
  expect(siteNamesOf({ text: 'GET /qqqqqqqq' })[0]).toBe('GET /qqqqqqqq');
});

test('masks a JSON web token that has no name', () => {
  const token = `${[{ alg: 'HS256' }, { sub: 'ann' }].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')}.c2lnbmF0dXJl`;
  expect(maskCredentials(`SET a ${token} EX 5`)).toBe('SET a *** EX 5');
  expect(withOutputMasked({ places: [token] })).toEqual({ places: ['***'] });
});

test("the user's names apply to what is shown, but not to what holds match", () => {
  setSecretNames({ mask: ['door*'], show: ['game_token'] });
  const sql = 'UPDATE t SET "doorCode" = $1, game_token = $2';
  expect(statementText(sql, ['a', 'b'])).toBe(`${sql} [***, b]`);
  expect(matchedSql(sql, ['a', 'b'])).toBe(`${sql} [a, ***]`);
  expect(inExchange({ ...form, body: 'u[door_code]=letmein&u[gameToken]=thimble' })).toEqual(['letmein']);
});

// In quadratic time, this would take over an hour.
test('masks a megabyte of hexadecimal text', () => {
  const text = `\\x${'78'.repeat(500_000)}`;
  expect(maskCredentials(text) === text).toBe(true);
});
