import { expect, test } from 'vitest';
import { differencesOf } from '../differences.ts';
import { exactRules } from '../generated-values.ts';
import { unavoidableCallsIn } from './outside-calls.ts';

const context = { startMs: 0, endMs: 1, delayMs: 1, issued: [] };

function call(path, host = 'api.example.com', id = 'msg_1') {
  const sent = { protocol: 'http', host, response: `{"id":"${id}","parts":[1,2],"state":"sent"}` };
  return { table: 'api', after: { method: 'POST', path, body: {} }, sent };
}

const stored = (value) => ({ table: 'orders', before: { message_id: null }, after: { message_id: value } });

function resultOf(actual, expected) {
  const [run, serial] = [actual, expected].map((changes) => ({ changes, context }));
  const job = { run, serial, wasPaused: false, unrecordedCalls: 1, hasCommitted: true };
  const declared = ['POST api.example.com/texts/*', 'chat.example.com'];
  const result = unavoidableCallsIn(differencesOf(run, serial, exactRules), job, declared);
  return result?.rest.length === 0 ? result.code : 'finding';
}

test.each([
  ['a mail', { table: 'inbox', after: { to: 'ann', subject: 'Hello' }, sent: { protocol: 'smtp' } }, true],
  ['a row with the columns of a mail', { table: 'inbox', after: { to: 'ann', subject: 'Hello' } }, false],
  ["a mail service's call", call('/v3/mail/send', 'api.sendgrid.com'), true],
  ['another call of that service', call('/v3/subusers', 'api.sendgrid.com'), false],
  ['its path on another host', call('/v3/mail/send', 'mail.example.com'), false],
  ['a declared path', call('/texts/7?urgent'), true],
  ['another path of its host', call('/debits'), false],
  ['a declared host', call('/', 'chat.example.com'), true],
])('%s', (_, change, isExcused) => {
  expect([resultOf([change, change], [change]), resultOf([], [change])]).toEqual(
    isExcused ? ['repeated-call', 'lost-call'] : ['finding', 'finding'],
  );
});

test("a column may differ only if it holds the service's id", () => {
  const [first, second] = [call('/texts/1'), call('/texts/1', undefined, 'msg_2')];
  expect(resultOf([first, second, stored('msg_2')], [first, stored('msg_1')])).toBe('repeated-call');
  expect(resultOf([first, second, stored('inv_2')], [first, stored('inv_1')])).toBe('finding');
  expect(resultOf([first, second, stored(2)], [first, stored(1)])).toBe('finding');
  expect(resultOf([], [first, stored('msg_1')])).toBe('lost-call');
  expect(resultOf([], [first, stored('sent')])).toBe('finding');
});
