import { describe, expect, test } from 'vitest';
import { LogTail, quoteLog } from '../results/log-tail.ts';
import { reproduceCommand } from '../results/results.ts';
import { scheduleOf } from '../results/schedule-of.ts';
import { defaultSpec } from '../spec/spec.ts';
import {
  maskCredentials,
  maskSecrets,
  registerCommand,
  registerEnvironment,
  registerSecret,
  withSecretsMasked,
} from './secrets.ts';
import { checkUnmasked, maskedSpec } from './spec-secrets.ts';

describe('variables', () => {
  test.each(
    'DB_PASSWORD PGPASSWORD MYSQL_PWD API_TOKEN apiKey STRIPE_KEY SECRET_KEY_BASE REDIS_AUTH SMTP_PASS'.split(' '),
  )('%s is masked', (name) => {
    registerEnvironment({ [name]: `value-of-${name}` });
    expect(maskSecrets(`got value-of-${name}.`)).toBe('got ***.');
  });

  test.each(
    'PWD OLDPWD MAX_TOKENS TOKEN_FILE AUTH_URL SSH_AUTH_SOCK GIT_AUTHOR_NAME KEYSPACE BYPASS SORT_KEY'.split(' '),
  )('%s is not masked', (name) => {
    registerEnvironment({ [name]: `setting-${name}` });
    expect(maskSecrets(`setting-${name}`)).toBe(`setting-${name}`);
  });

  test('short and common values stay, and so does a password that repeats the user', () => {
    registerEnvironment({ A_PASSWORD: 'postgres', B_PASSWORD: 'shop', C_TOKEN: '3600000' });
    registerEnvironment({ POSTGRES_USER: 'warehouse', POSTGRES_PASSWORD: 'warehouse' });
    const text = 'postgres://postgres:postgres@db/shop: warehouse waited 3600000 ms';
    expect(maskSecrets(text)).toBe(text);
  });

  test("a password that repeats its URL's user is masked only there", () => {
    registerEnvironment({ URL: 'postgres://invoices:invoices@db/invoices' });
    expect(maskSecrets('postgres://invoices:invoices@db/invoices has invoices')).toBe(
      'postgres://invoices:***@db/invoices has invoices',
    );
  });

  test('the password of a URL is masked outside the URL too, in each encoding', () => {
    registerEnvironment({ DATABASE_URL: 'postgres://shop:p%40ss%22word@db/shop' });
    expect(maskSecrets('p@ss"word, p@ss\\"word, p%40ss%22word')).toBe('***, ***, ***');
  });
});

test.each([
  ['redis://:abc@cache:6379', 'redis://:***@cache:6379'],
  ['amqp://me:a@b@mq/ and ftp://you:xyz@h', 'amqp://me:***@mq/ and ftp://you:***@h'],
  ['jdbc:mysql://db/a?user=u&password=xy&ssl=1', 'jdbc:mysql://db/a?user=u&password=***&ssl=1'],
  ['dial shop:xy@tcp(db:3306)/shop', 'dial shop:***@tcp(db:3306)/shop'],
  ['http://app:80?mail=a@b', 'http://app:80?mail=a@b'],
  ['{"url":"http://app:80","mail":"a@b"}', '{"url":"http://app:80","mail":"a@b"}'],
  ['postgres://shop:$PASSWORD@db', 'postgres://shop:$PASSWORD@db'],
])('an unregistered URL: %s', (text, masked) => expect(maskSecrets(text)).toBe(masked));

test('a command gives the values of its variables, flags, and headers', () => {
  const command = `A_TOKEN='first one' run --api-key second-one --password=third-one -H "Authorization: Bearer fourth-one" --port eightyeight --requirepass fifth-one -u me:sixth-one`;
  registerCommand(command);
  expect(maskSecrets(command)).toBe(
    `A_TOKEN='***' run --api-key *** --password=*** -H "Authorization: Bearer ***" --port eightyeight --requirepass *** -u me:***`,
  );
});

test('each line of a key file is masked, and a secret inside a longer one leaves no rest', () => {
  registerSecret('-----BEGIN KEY-----\r\nAAAAinnerBBBB\r\n-----END KEY-----\r\n');
  registerSecret('AAinner');
  expect(maskSecrets('-----BEGIN KEY----- AAAAinnerBBBB')).toBe('-----BEGIN KEY----- ***');
});

test('a quoted log does not cut a secret in half', () => {
  registerSecret('cut-in-the-middle');
  const tail = new LogTail();
  tail.push(`${'x'.repeat(490)}cut-in-the-middle`);
  expect(quoteLog(tail.lines)).not.toContain('cut-in');
});

test('data is copied only if it contains a secret', () => {
  registerSecret('nested-value');
  const clean = { list: ['a', 1, null] };
  expect(withSecretsMasked(clean)).toBe(clean);
  expect(withSecretsMasked({ clean, log: ['a nested-value'] })).toEqual({ clean, log: ['a ***'] });
});

test('a spec is stored and printed without its secrets, and the masked one does not run', () => {
  const options = { client: 'API_TOKEN=orders-app ./client', service: 'orders-app' };
  const spec = { ...defaultSpec('shop', 'set', 1), options };
  expect(maskedSpec(spec).options).toEqual({ client: 'API_TOKEN=*** ./client', service: 'orders-app' });
  expect(reproduceCommand(spec)).toContain("--client 'API_TOKEN=*** ./client'");
  expect(scheduleOf(spec)).toContain('API_TOKEN=***');
  expect(() => checkUnmasked(maskedSpec(spec))).toThrow('--client');
  checkUnmasked(spec);
});

test.each([
  ['{"user":"ann","password":"a \\" b","n":{"apiKey":7}}', '{"user":"ann","password":***,"n":{"apiKey":***}}'],
  ['{"body":"{\\"token\\":\\"a b\\",\\"n\\":1}"}', '{"body":"{\\"token\\":***,\\"n\\":1}"}'],
  ["SET password  =\n  'it''s', n = 1", 'SET password  =\n  ***, n = 1'],
  ['GET /a?token=abc&seat=1', 'GET /a?token=***&seat=1'],
  ["ALTER USER ann PASSWORD 'a b'", 'ALTER USER ann PASSWORD ***'],
  [
    'UPDATE users SET password = $1 WHERE idempotency_key = 5',
    'UPDATE users SET password = $1 WHERE idempotency_key = 5',
  ],
  ["log_in(name => 'ann', password => 'pw', token := 'abc')", "log_in(name => 'ann', password => ***, token := ***)"],
  [`{"password"=>"pw"} ['token' => 'abc']`, `{"password"=>***} ['token' => ***]`],
])('credentials in the payload %s are masked by their names', (text, masked) => {
  expect(maskCredentials(text)).toBe(masked);
});

test.each(['upgrade n1', 'finish-upgrade'])('a secret of %s is masked in the schedule too', (fault) => {
  const faults = [`at 1 s ${fault} to password=plum-tree-4711`, 'at 2 s kill n1'];
  const masked = maskedSpec({ options: { 'upgrade-to': 'password=plum-tree-4711' }, schedule: { faults } });
  expect(masked.schedule.faults).toEqual([`at 1 s ${fault} to password=***`, 'at 2 s kill n1']);
  expect(() => checkUnmasked({ ...masked, options: {} })).toThrow('--schedule');
});

test('the path of an upgrade stays usable if it contains a password', () => {
  const faults = ['at 1 s upgrade n1 to program-dir=/opt/pear-tree-4712/bin'];
  const masked = maskedSpec({ options: { 'target-option': 'password=pear-tree-4712' }, schedule: { faults } });
  expect(masked).toEqual({ options: { 'target-option': 'password=***' }, schedule: { faults } });
});
