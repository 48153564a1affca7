import { expect, test } from 'vitest';
import { changedRowOf, lookupsOf, readdressed } from './lookups.ts';

const uuid = '0b5e1c52-7a0e-4f0b-9c1d-3f6a8e2d4b71';
const request = {
  path: `/teams/7/notes/${uuid}.json`,
  headers: [['Content-Type', 'application/x-www-form-urlencoded']],
  body: 'email=ann%40example.org&size=3',
};

test.each([
  ['"users"."email" = $1', ['ann@example.org'], ['users.email']],
  [`UPPER("users"."email"::text) = UPPER('ann@example.org')`, [], ['users.email']],
  ['`teams`.`id` IN (7) AND users.size = 3', [], ['teams.id']],
  [`users.code = '${uuid.replaceAll('-', '')}'::uuid`, [], ['users.code']],
  ['teams.id = $1::INTEGER', [{ hex: '00000007' }], ['teams.id']],
  ['users.code = $1', [{ hex: uuid.replaceAll('-', '') }], ['users.code']],
  ['users.email = $1', [{ hex: Buffer.from('ann@example.org').toString('hex') }], ['users.email']],
  ['t.id = $2', ['1', '7'], ['users.id', 'teams.id']],
  ["users.email = 'bob@example.org' AND users.id = teams.owner", [], []],
])('finds the values of a request in the condition %s', (condition, parameters, places) => {
  const decoded = { protocol: 'postgres', sql: `SELECT 1 FROM users, teams WHERE ${condition}`, parameters };
  const lookups = lookupsOf(request, [{ decoded, reads: ['users', 'teams'], writes: [] }]);
  expect(lookups.map(({ table, column }) => `${table}.${column}`)).toEqual(places);
});

test('addresses a request to the rows that have changed, and keeps its other values', () => {
  const lookups = [
    { table: 'teams', column: 'id', value: '7' },
    { table: 'users', column: 'email', value: 'ann@example.org' },
    { table: 'notes', column: 'id', value: uuid },
  ];
  const changes = [
    { table: 'teams', before: { id: 12 } },
    { table: 'users', after: { email: 'b+b@example.org' } },
  ];
  expect(readdressed(request, lookups, (lookup) => changedRowOf(lookup, changes).value)).toMatchObject({
    path: `/teams/12/notes/${uuid}.json`,
    body: 'email=b%2Bb%40example.org&size=3',
  });
});
