import { expect, test } from 'vitest';
import { graphqlReplyKindOf } from '../../application/http/graphql.ts';
import { requestNameOf } from './names.ts';
import { valuesOf, withValues } from './values.ts';

const post = (path, body = '', headers = []) => ({ method: 'POST', path, headers, body });
const graphql = (query, operationName) => post('/graphql', JSON.stringify({ query, operationName }));

test.each([
  [post('/v1/orders/17/pay?token=abc'), 'POST /v1/orders/:id/pay'],
  [post('/oauth2/request-password-reset'), 'POST /oauth2/request-password-reset'],
  [graphql('mutation { r: pay(input: { note: "})" }) { id } }'), 'mutation pay'],
  [graphql('fragment F on T { id } query A { a } mutation B($x: In = { a: 1 }) { b { ...F } }', 'B'), 'mutation B'],
  [graphql('# mutation\n{ me { id } }'), 'query me'],
  [post('/api?id=3&action=pay'), 'POST /api action=pay'],
  [post('/admin-ajax.php', 'nonce=abc&action=save_post'), 'POST /admin-ajax.php action=save_post'],
  [post('/rpc', '[{"jsonrpc":"2.0","method":"cart.add"}]'), 'POST /rpc method=cart.add'],
  [post('/xmlrpc', '<methodCall><methodName>wp.newPost</methodName>'), 'POST /xmlrpc method=wp.newPost'],
  [post('/soap', '', [['SOAPAction', '"urn:Pay"']]), 'POST /soap soapaction=urn:Pay'],
  [post('/hooks', '{"type":"invoice.paid"}'), 'POST /hooks type=invoice.paid'],
  [post('/api', '{"type":"deposit"}'), 'POST /api type=deposit'],
  [post('/payments', '{"method":"card","type":"gift"}'), 'POST /payments'],
  [graphql('red shoes'), 'POST /graphql'],
])('the name of request %#', (request, name) => {
  expect(requestNameOf(request)).toBe(name);
});

test("a row's name is an id only after a collection", () => {
  const request = post('/api/admin/repos/admin/notes/star');
  expect(requestNameOf(request, request, new Set(['admin', 'notes']))).toBe('POST /api/admin/repos/:id/:id/star');
});

test('a segment that depends on the seed is an id', () => {
  expect(requestNameOf(post('/links/abcdef'), post('/links/uvwxyz'))).toBe('POST /links/:id');
});

test.each([
  [{ data: { pay: { __typename: 'Order', errors: [] } } }, 'ok'],
  [{ data: { pay: { __typename: 'NoActiveOrderError' } } }, 'refused'],
  [{ errors: [{ extensions: { code: 'FORBIDDEN' } }] }, 'refused'],
  [{ errors: [{ message: 'deadlock detected' }] }, 'error'],
])('the GraphQL reply %j', (body, kind) => {
  expect(graphqlReplyKindOf(body)).toBe(kind);
});

test('values come from cookies, redirects, JSON, and forms in pages', () => {
  const valuesIn = (headers, body) => Object.values(valuesOf(post('/'), { status: 200, headers, body }));
  const headers = [
    ['Set-Cookie', 'sid=cookie1; Path=/'],
    ['Location', '/carts/segment1?code=query%2B1'],
  ];
  expect(valuesIn(headers, '{"a":[{"id":"nested1"}]}')).toEqual(
    expect.arrayContaining(['cookie1', 'segment1', 'query+1', 'nested1']),
  );
  expect(valuesIn([['Content-Type', 'text/html']], '<input value="csrf123" name="_csrf">')).toContain('csrf123');
});

test('a replacement is encoded as its place requires', () => {
  const request = post('/a?t=oldtoken', '{"t":"oldtoken"}', [['Authorization', 'Bearer oldtoken']]);
  expect(withValues(request, new Map([['oldtoken', 'n+w$&']]))).toEqual(
    post('/a?t=n%2Bw%24%26', '{"t":"n+w$&"}', [['Authorization', 'Bearer n+w$&']]),
  );
});
