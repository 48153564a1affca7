import { expect, test } from 'vitest';
import { fieldsOf } from './fields.ts';
import { ReplyReader } from './reply-reader.ts';
import { integerKeyOf } from './wire-values.ts';

const reply = (body) =>
  fieldsOf({ status: '', kind: 'success', text: typeof body === 'string' ? body : JSON.stringify(body) }, 'k1');

function readerOf(exampleOf) {
  const reader = new ReplyReader();
  for (const index of [1, 2, 3]) reader.learn('write', reply(exampleOf(index)));
  return reader;
}

test.for([
  [{ code: 0, ok: true, index: 99 }, 'same'],
  [{ code: 1, ok: true, index: 99 }, 'similar'],
  [{ code: 0, ok: false, index: 99 }, 'different'],
  [{ code: 0, ok: true, index: -1 }, 'different'],
  [{ code: 0, ok: true, index: 99, redirect: {} }, 'different'],
])('%j is %s, compared with acknowledgments that have a counter', ([body, expected]) => {
  expect(readerOf((index) => ({ code: 0, ok: true, index })).compare('write', reply(body))).toBe(expected);
});

test('times and durations in text are ignored, but words are not', () => {
  const reader = readerOf(() => '2026/01/01 00:00:01 OK k1 (1.5ms)');
  expect(reader.compare('write', reply('2026/01/01 00:02:07 OK k1 (830µs)'))).toBe('same');
  expect(reader.compare('write', reply('2026/01/01 00:00:01 NO k1 (1.5ms)'))).toBe('different');
});

test('a new term is harmless once a read has returned data with it', () => {
  const reader = readerOf(() => ({ term: 2 }));
  expect(reader.compare('write', reply({ term: 3 }))).toBe('similar');
  reader.learnValue(reply({ term: 3, value: '110000001' }), 1);
  expect(reader.compare('write', reply({ term: 3 }))).toBe('same');
});

test.for([
  ['text', (value) => `k1 = "${value}" at 1767225600`],
  ['Base64', (value) => ({ kvs: [{ value: btoa(value) }] })],
  ['a list of bytes', (value) => ({ Ok: [...Buffer.from(value)] })],
  ['a field beside the previous value', (value) => ({ previous: '110000003', k1: Number(value) })],
])('a value is found in %s', ([, bodyOf]) => {
  const reader = new ReplyReader();
  for (const value of [1, 2, 3]) reader.sent(value);
  expect(reader.learnValue(reply(bodyOf('110000001')), 1)).toBe(true);
  expect(reader.valueIn(reply(bodyOf('110000002')))).toBe(2);
});

test('a value beside an error is no result, but one that nobody has written is', () => {
  const reader = new ReplyReader();
  reader.sent(1);
  reader.learnValue(reply({ error: '', value: '110000001' }), 1);
  expect(reader.valueIn(reply({ error: 'not the leader', value: '110000001' }))).toBeUndefined();
  expect(reader.valueIn(reply({ error: '', value: '110000007' }))).toBe(7);
});

test("a new leader's name is harmless once reads have had both names", () => {
  const reader = readerOf(() => ({ leader: 'alpha', result: 'stored' }));
  for (const leader of ['alpha', 'beta']) reader.learnValue(reply({ leader, result: 'none', value: '110000001' }), 1);
  expect(reader.compare('write', reply({ leader: 'beta', result: 'stored' }))).toBe('same');
  expect(reader.compare('write', reply({ leader: 'beta', result: 'none' }))).toBe('different');
});

test('a refusal is neither a random id nor a counter', () => {
  const ids = readerOf((index) => ({ id: ['xQ1z', 'p7Rs', 'Wm9k'][index - 1] }));
  expect(['ZZtq', '', 'NOTLEADER'].map((id) => ids.means('write', reply({ id })))).toEqual([true, false, false]);
  expect(readerOf((index) => ({ index })).means('write', reply({ index: 0 }))).toBe(false);
});

test.for([
  ['an integer key', (key) => `{"key": ${integerKeyOf(key)}, "${integerKeyOf(key)}": true}`],
  ['a key in hexadecimal', (key) => `stored ${Buffer.from(key).toString('hex')}`],
  ['a value whose Base64 contains the key', (_, value) => `stored ${btoa(value)}`],
])('a reply may repeat %s', ([, textOf]) => {
  const echo = (key, value) => fieldsOf({ status: '', kind: 'success', text: textOf(key, value) }, key);
  const reader = new ReplyReader();
  reader.learn('write', echo('k900000002', '109999998'));
  expect(reader.compare('write', echo('k0', '110000094'))).toBe('same');
});

test('a value beside a flag that has changed is no result', () => {
  const reader = new ReplyReader();
  reader.sent(1);
  reader.learnValue(reply({ ok: true, value: '110000001' }), 1);
  const refusal = reply({ ok: false, value: '110000001' });
  expect([reader.valueIn(refusal), reader.anyValueIn(refusal)]).toEqual([undefined, 1]);
});
