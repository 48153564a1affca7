import { expect, test } from 'vitest';
import { Conversation } from '../../runtime/protocols/conversation.ts';
import { matchesSite, siteNamesOf } from './site-names.ts';

const nameOf = (text) => siteNamesOf({ text })[0];
const columns = '"order"."id" AS "order_id", '.repeat(500);

test.each([
  ['UPDATE accounts SET balance = $2 WHERE id = $1 [7, 11]', 'UPDATE accounts SET balance = $* WHERE id = $*'],
  [
    `SELECT *\r\n  FROM "users" WHERE name = 'o''neil: {x}' FOR UPDATE`,
    'SELECT * FROM "users" WHERE name = * FOR UPDATE',
  ],
  ["-- name: Drop :one\nDELETE FROM a /* it's: old */ WHERE id IN ($1, $2) [1, 2]", 'DELETE FROM a WHERE id IN ($*)'],
  ['INSERT INTO a VALUES (1, DEFAULT), (2, DEFAULT)', 'INSERT INTO a VALUES (*, DEFAULT)'],
  ['INSERT INTO s3_objects SELECT 7 FROM tmp_81723', 'INSERT INTO s3_objects SELECT * FROM *'],
  ['SAVEPOINT trx7', 'SAVEPOINT *'],
  ['set lock:0 20ca1b47-0afa-4c4f PX 200 NX', 'set lock:* PX * NX'],
  ['POST /orders/17/charge {"cents":5}', 'POST /orders/*/charge'],
  ['POST /login?next=home name=ann', 'POST /login?next=*'],
  ['write /data/log: some text', 'write /data/log'],
])('the site of a step has none of its data (%#)', (text, site) => {
  expect(nameOf(text)).toBe(site);
});

test('long statements that differ anywhere are different sites with short names', () => {
  const [one, other] = ['a', 'b'].map((middle) => nameOf(`SELECT ${columns}${middle}, ${columns}`));
  expect(one).not.toBe(other);
  expect(one.length).toBeLessThan(161);
});

test('each script is one site, whether it is sent or called by its digest', () => {
  const siteOf = (...words) => {
    const bytes = Buffer.from(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`);
    const step = {};
    new Conversation(bytes, (_side, _kind, text) => Object.assign(step, { text })).sent('fromClient', bytes, 0);
    return nameOf(step.text);
  };
  expect(siteOf('EVAL', 'return 1', '0')).toBe(siteOf('evalsha', 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db', '0'));
  expect(siteOf('eval', `${columns}a`, '0')).not.toBe(siteOf('eval', `${columns}b`, '0'));
});

test.each([
  ['INSERT INTO a VALUES ($1, $2) [1, 2]', 'INSERT INTO a VALUES ($*, $*)'],
  ['evalsha e0e1f9fabfc9d4800c877a703b823ac0578ff8db 1 jobs', 'evalsha * * jobs'],
  ['eval return 1 0 [script e0e1f9fa]', 'eval return * *'],
  ['-- name: Drop :one\nDELETE FROM a', '-- name'],
  [`SELECT ${columns}`, `SELECT ${columns}`.slice(0, 300)],
])('a trigger matches by the name of earlier releases, or by any start of the text (%#)', (text, trigger) => {
  expect(matchesSite(siteNamesOf({ text }), trigger)).toBe(true);
});
