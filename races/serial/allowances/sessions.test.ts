import { expect, test } from 'vitest';
import { exactRules } from '../generated-values.ts';
import { hasOnlySpareOrLostSessions, sessionTablesOf } from './sessions.ts';

const context = { startMs: Date.UTC(2026, 0), endMs: Date.UTC(2026, 0), delayMs: 0, issued: [] };
const id = 'f3a9c1d27be84065';
const row = (fields) => ({ table: 't', key: `["${id}"]`, after: { id, ...fields } });
const expiring = { ...row(), expires: true };
const cookie = { spellings: [`s%3A${id}.signature`], firstReads: [] };
const encrypted = { spellings: ['other'], firstReads: ['t'] };

test.each([
  ['an expiring key whose id is in a cookie', [expiring], cookie, true],
  ['a row that the next request reads first', [row()], { ...cookie, firstReads: ['t'] }, true],
  ['a row that only has a later time, as a booking does', [row({ at: '2026-01-15T00:00:00Z' })], cookie, false],
  ['a row that the credential does not name', [expiring], encrypted, false],
  ["a library's row", [{ table: 't', after: { sid: id, sess: {}, expire: 0 } }], encrypted, true],
  ['a row to which another refers', [expiring, { table: 'items', after: { cart: id } }], cookie, false],
  [
    'the same with another key',
    [
      { ...expiring, key: '[7]' },
      { table: 'items', after: { cart: id } },
    ],
    cookie,
    false,
  ],
])('%s', (_, changes, credential, isSession) => {
  expect(sessionTablesOf([{ changes, context, credentials: [credential] }], exactRules)).toEqual(
    isSession ? ['t'] : [],
  );
});

test('the target of a foreign key is not a session', () => {
  const rules = { ...exactRules, idColumns: { 'orders.owner': { table: 't', isPrimaryKey: false } } };
  expect(sessionTablesOf([{ changes: [expiring], context, credentials: [cookie] }], rules)).toEqual([]);
});

const created = row({ user: 'ann' });
const ended = (user) => ({ table: 't', before: { id: '0b7e5d2c9a4f1836', user } });
const used = (table) => ({ table, before: { at: null }, after: { at: 1 } });

test.each([
  ["replaces a visitor's session", [ended(null), created], true],
  ['also notes the log-in', [ended(null), created, used('users')], true],
  ['also uses up a link', [ended(null), created, used('links')], false],
  ['rotates a token', [ended('ann'), created], false],
  ['reaches a limit', [created], false],
])('a second session, if the copy is refused and the first request %s', (_, changes, isHarmless) => {
  const once = { changes, context, replies: [{ kind: 'ok' }, { kind: 'refused' }] };
  const run = { changes: [...changes, created], context };
  const runs = { run, nearest: once, once, twice: once, isInterrupted: false, usedBySecond: ['t', 'links'] };
  expect(hasOnlySpareOrLostSessions(['t'], runs, exactRules)).toBe(isHarmless);
});
