import { expect, test } from 'vitest';
import { maskCredentials, withCredentialsMasked } from '../../harness/secrets/secrets.ts';

test('masks a multipart body, wherever it is cut off', async () => {
  const form = new FormData();
  form.set('user[password]', 'XX\n\n--XX XX');
  form.set('email', 'visible');
  form.set('privateKey', new Blob(['-----BEGIN KEY-----\r\nXX']), 'a.pem');
  const body = await new Response(form).text();
  expect(maskCredentials(body)).toContain('visible');
  for (let end = 0; end <= body.length; end++) expect(maskCredentials(body.slice(0, end))).not.toContain('X');
});

test.each(['user%5Bpassword%5D', 'user[pass]', 'api+key', 'pwd', 'password'])('masks the form field %s', (name) => {
  expect(maskCredentials(`${name}=$a,b;c&seat=1&${name}=d`)).toBe(`${name}=***&seat=1&${name}=***`);
});

test('masks the columns of a row, and the fields inside them', () => {
  const row = (secret) => ({
    id: 1,
    password: secret,
    token: null,
    data: [{ apiKey: secret }],
    to: `/?token=${secret}`,
  });
  expect(withCredentialsMasked([row('abc')])).toEqual([row('***')]);
});

test('masks a value with thousands of nested fields', () => {
  expect(maskCredentials(`${'a='.repeat(10_000)}token=X`)).not.toContain('X');
});
