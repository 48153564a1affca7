import { expect, test } from 'vitest';
import { credentialsIn } from './issued-credentials.ts';

const hex = '0123456789abcdef0123456789abcdef';
const body = { id: '3f2b8c1e-0000-4000-8000-123456789abc', sha1: hex, created: '2026-01-01T00:00:00.000Z' };

test('a field is a credential if the test authenticates with its value', () => {
  const sentIn = (header) => [
    { name: 'POST /devices', values: { 'reply body.sha1': 'recorded' } },
    { name: 'GET /me', values: { [`request header ${header}`]: 'recorded' } },
  ];
  expect(credentialsIn({ body }, 'POST /devices', sentIn('authorization'))).toEqual([hex]);
  expect(credentialsIn({ body }, 'POST /devices', sentIn('if-match'))).toEqual([]);
  expect(credentialsIn({ body }, 'POST /commits', sentIn('authorization'))).toEqual([]);
});

test('an opaque value is a credential if the request is named after one', () => {
  expect(credentialsIn({ body }, 'POST /users/:id/tokens', [])).toEqual([hex]);
  expect(credentialsIn({ body }, 'POST /authors', [])).toEqual([]);
});

test('the opaque id of a row is not a credential', () => {
  const ids = { id: hex, members: [{ organizationId: hex, user_id: hex }], sessionId: `${hex}1` };
  expect(credentialsIn({ body: ids }, 'POST /api/auth/organization/create', [])).toEqual([ids.sessionId]);
});
