import { expect, test } from 'vitest';
import { probesOf } from './probes.ts';

const team = (value) => ({ table: 'teams', column: 'id', value });
const requestOf = (method, path, user) => ({ method, path, headers: [['Cookie', user]], body: '' });

test("sends another harvested test's request with the user and the ids of the raced one", () => {
  const request = requestOf('POST', '/teams/1/members', 'ann');
  const first = { index: 0, name: 'POST /teams/:id/members', request, lookups: [team('1')], values: {} };
  const member = { table: 'members', column: 'id', value: '9' };
  const readers = [
    { request: requestOf('GET', '/news', 'bob'), reads: ['news'], lookups: [] },
    { request: requestOf('GET', '/teams/7/members/9', 'bob'), reads: ['members'], lookups: [team('7'), member] },
  ];
  expect(probesOf({ requests: [first], readers }, { first }, ['members'])).toMatchObject([
    { request: requestOf('GET', '/teams/1/members/9', 'ann'), lookups: [member] },
    { name: first.name },
  ]);
});
