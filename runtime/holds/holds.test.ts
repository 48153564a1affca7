import { expect, onTestFinished, test } from 'vitest';
import { errorWith, mentioning } from '../../dev/testing/error-with.ts';
import { readHold, scheduledHoldsOf } from '../../harness/schedule/hold-syntax.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { Holds } from './holds.ts';
import { Matcher } from './matcher.ts';

const spec = defaultSpec('shop', 'test', 1, 3);

async function withSchedule(...entries) {
  const holds = new Holds({ spec, holds: entries.map((text) => readHold(text, spec)) }, () => {});
  const passed = [];
  let report = (_) => {};
  await holds.install(async (options) => {
    ({ report } = options);
    return { watch: async () => {}, decide: ({ number }) => passed.push(number) };
  });
  holds.beginSchedule();
  onTestFinished(() => holds.close());
  let number = 0;
  const send = async (...texts) => {
    for (const text of texts) report({ type: 'request', from: 'n1', to: 'n2', number: ++number, text });
  };
  return { holds, passed, send, report: async (event) => report({ from: 'n1', to: 'n2', ...event }) };
}

test.each([
  ['insert into tickets', 'INSERT\n  INTO "public"."tickets" ("seat")', true],
  ['seat = $1 [7]', 'SELECT 1 WHERE "seat"=$1 [7]', true],
  ['UPDATE', 'SELECT "updatedAt" FROM t', false],
  ['COMMIT', 'BEGIN ISOLATION LEVEL READ COMMITTED', false],
  ['POST /seats/1', 'POST /seats/10', false],
  [/^UPDATE.*SET/g, '\nUPDATE t\nSET a = 1', true],
  [/^UPDATE/, 'SELECT 1 FOR UPDATE', false],
])('%s against %j is %s', (pattern, text, isMatch) => {
  const matcher = new Matcher({ text: pattern }, spec);
  expect([1, 2].map(() => matcher.accepts({ from: 'n1', to: 'n2', text }))).toEqual([isMatch, isMatch]);
});

test.each([
  [{ text: 'tickets' }, false],
  [{ text: '/tickets' }, true],
  [{ text: /POST/ }, true],
  [{ text: 'tickets', from: 'scenario' }, true],
  [{ text: 'POST', from: 'app' }, false],
  [{ to: 'n2' }, false],
])("%o against the scenario's own request is %s", (match, isMatch) => {
  expect(new Matcher(match, spec).accepts({ from: 'scenario', to: 'n1', text: 'POST /tickets' })).toBe(isMatch);
});

test('each hold stops one request, and skip counts those that others stop', async () => {
  const { send, passed } = await withSchedule('hold "A" for 1 min', 'hold "A" for 1 min', 'hold "A" skip 3 for 1 min');
  await send('A', 'A', 'A', 'A', 'A');
  expect(passed).toEqual([3, 5]);
});

test('until waits for the answer to another request', async () => {
  const { holds, send, passed, report } = await withSchedule('hold "A" until "A"');
  await send('A', 'A');
  expect(passed).toEqual([2]);
  await report({ type: 'answered', number: 2 });
  expect(passed).toEqual([2, 1]);
  expect(holds.conclude().holds).toEqual({ valid: true, held: ['n1 → n2: A'] });
});

test('a request passes at once if the other one has already been answered', async () => {
  const { send, passed, report } = await withSchedule('hold "A" until "B"');
  await send('B');
  await report({ type: 'answered', number: 1 });
  await send('A');
  expect(passed).toEqual([1, 2]);
});

test.each([
  ['hold "UPDATE user" for 1 s', 'set: n1 → n2: UPDATE users SET password = ***'],
  ['hold "DELETE" for 1 s', 'TLS (n1 → n2)'],
  ['hold "BEGIN" skip 1 for 1 s', 'Only 1 request'],
  ['hold "BEGIN" until "COMIT" for 1 min', 'not sent'],
  ['hold "BEGIN" until "COMMIT"', 'not answered'],
])('%s is unknown', async (entry, words) => {
  const { holds, send, report } = await withSchedule(entry);
  await report({ type: 'unreadable', isEncrypted: true });
  await send('BEGIN', 'SELECT 1', 'SELECT 2', "UPDATE users SET password = 'x'", 'COMMIT');
  expect(holds.conclude().holds).toMatchObject({ valid: 'unknown', reason: mentioning(words) });
});

test('parses all parts of an entry', () => {
  expect(readHold('hold "a \\"until\\" b" to n2 from app skip 2 until /x[/] y/i from n1 for 1.5s ', spec)).toEqual({
    match: { text: 'a "until" b', from: 'app', to: 'n2', skip: 2 },
    until: { text: /x[/] y/i, from: 'n1' },
    forMs: 1500,
  });
});

test.each([
  ['hold A for 1 s', 5],
  ['hold /(/ for 1 s', 5],
  ['hold "A"', 8],
  ['hold "A" form n1', 9],
  ['hold "A" from n9 for 1 s', 14],
  ['hold "A" skip -1', 14],
  ['hold "A" for 9999 min', 13],
])('%s has an error at %i', (entry, offset) => {
  expect(() => readHold(entry, spec)).toThrow(expect.objectContaining({ offset }));
});

test('refuses requests that ftest cannot see', () => {
  const schedule = { holds: ['hold "A" for 1 s'] };
  expect(() => scheduledHoldsOf({ ...spec, schedule }, { name: 'raft', kind: 'state-machine' })).toThrow(
    errorWith('unsupported', 'raft'),
  );
  expect(() => new Matcher({ from: 'scenario' }, { ...spec, runtime: 'docker' })).toThrow(
    errorWith('unsupported', 'docker'),
  );
});
