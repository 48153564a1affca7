import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../../cli/testing/ftest.ts';
import { defineScenario, defineTarget, explore, races, run } from '../../../../index.ts';

const fixture = (name) => join(import.meta.dirname, 'testing', name);
const host = 'api.example.com';
const store = temporaryFolder();

const shop = (fields = {}) =>
  defineTarget({
    name: 'shop',
    roles: { app: { nodes: 1 } },
    clientPorts: [80],
    standIns: { [host]: async (request) => new Response(await request.text()), 'smtp.example.com': 'smtp' },
    plan: () => ({ command: ['node', fixture('shop.mjs')] }),
    ...fields,
  });

const scenarioOf = (scenario) =>
  defineScenario('rule', (context) =>
    scenario({ ...context, post: async (path) => (await fetch(context.url('app', path), { method: 'POST' })).text() }),
  );

async function expectValid(scenario, options = {}) {
  // A run with this seed is repeated, and is unknown if the two differ.
  const { results } = await run({ target: shop(), workload: scenarioOf(scenario), seed: 0, ...options });
  expect(Object.values(results.checkers).filter(({ valid }) => valid !== true)).toEqual([]);
  return results;
}

test('HTTPS reaches the function, once for each idempotency key', () =>
  expectValid(async ({ post, calls }) => {
    expect(await Promise.all(['/charge/a', '/charge/a', '/charge/b', '/charge'].map(post))).toEqual(
      Array(4).fill('200'),
    );
    expect(calls(host)).toMatchObject(Array(3).fill({ method: 'POST', path: '/charges', body: { amount: '5' } }));
    expect(await post('/echo/1000000')).toBe('1000000');
  }));

const form = (body) => ({ body, headers: { 'content-type': 'application/x-www-form-urlencoded' } });
const multipart = (boundary, content) => ({
  body: `--${boundary}\r\n\r\n${content}\r\n--${boundary}--`,
  headers: { 'content-type': `multipart/form-data; boundary=${boundary}` },
});
const relay = (call) => `/relay/${encodeURIComponent(JSON.stringify(call))}`;

test.each([
  ['another amount', '400', 1, form('a=5'), form('a=9')],
  ['another item of a list', '400', 1, form('a=1&a=2'), form('a=3&a=2')],
  ['other JSON', '400', 1, { body: '{"a":5}' }, { body: '{"a":9}' }],
  ['another file', '400', 1, multipart('x', 'a'), multipart('x', 'b')],
  ['another query', '400', 1, { path: '/charges?a=5' }, { path: '/charges?a=9' }],
  ['another path', '400', 1, {}, { path: '/refunds' }],
  ['reordered fields', '200', 1, form('a=1&b=2'), form('b=2&a=1')],
  ['reordered JSON', '200', 1, { body: '{"a":1,"b":2}' }, { body: '{"b":2, "a":1}' }],
  ['another boundary', '200', 1, multipart('x', 'a'), multipart('y', 'a')],
  ['another account', '200', 2, {}, { headers: { 'stripe-account': 'b' } }],
])('an idempotency key with %s gets %s', (_, status, count, first, second) =>
  expectValid(async ({ post, calls }) => {
    for (const call of [first, second, first]) expect(await post(relay(call))).toBe(call === first ? '200' : status);
    expect(calls(host)).toHaveLength(count);
  }),
);

test.each([
  [402, 1],
  [500, 2],
  [429, 2],
  [503, 2],
])('a request that gets %i and its retry make %i calls', (status, count) =>
  expectValid(
    async ({ post, calls }) => {
      expect([await post('/charge/a'), await post('/charge/a')].map(Number)).toEqual([status, status]);
      expect(calls(host)).toHaveLength(count);
    },
    { target: shop({ standIns: { [host]: () => new Response('', { status }) } }) },
  ),
);

test('an inbox accepts each method of login', () =>
  expectValid(async ({ post, mail }) => {
    for (const method of ['PLAIN', 'LOGIN', 'CRAM-MD5', 'XOAUTH2']) await post(`/mail/587/${method}`);
    expect(mail()).toHaveLength(4);
  }));

test('an inbox takes mail with either kind of TLS', () =>
  expectValid(async ({ post, mail }) => {
    expect([await post('/mail/465'), await post('/mail/587')]).toEqual(['undefined', 'undefined']);
    expect(mail()).toMatchObject(
      [465, 587].map((port) => ({ to: ['ann@example.com'], subject: `Café ${port}`, text: 'paid\n' })),
    );
  }));

test('a native program trusts stand-ins, repeats from a checkpoint, and gets advice on another host', async () => {
  const { warnings } = await expectValid(
    async ({ post, mail }) => expect([await post('/'), mail()[0].subject]).toEqual(['hello', 'Receipt']),
    { target: shop({ plan: () => ({ command: ['python3', fixture('shop.py')] }) }), bootSeed: 1 },
  );
  expect(warnings.join()).toContain("add standIns: { 'api.example.org': (request) => Response.json({}) }");
});

test('a stand-in refuses requests during that fault, and is never killed', () =>
  expectValid(async ({ post, inject, calls }) => {
    await inject('operate answer-429 api-example-com1');
    expect([await post('/charge'), calls(host)]).toEqual(['429', []]);
    await inject('end-operations');
    await inject('kill api-example-com1');
    expect(await post('/charge')).toBe('200');
  }));

test.each([
  ['/unknown', {}, "add standIns: { 'api.example.org'"],
  ['/charge', { target: shop({ standIns: { [host]: () => ({}) } }) }, 'returned no Response for POST /charges'],
  ['/charge', { runtime: 'process' }, 'sim'],
])('%s with %# is refused', (path, options, message) =>
  expect(expectValid(({ post }) => post(path), options)).rejects.toThrow(message),
);

test('explore loses the reply of a stand-in', async () => {
  const workload = scenarioOf(async ({ post, attempt, calls }) => {
    await attempt(() => post('/retry'));
    expect(calls(host).length).toBeLessThan(2);
  });
  expect(
    (await explore({ target: shop(), workload, seed: 1, rounds: 3, shrinkForMs: 1, store, report: false })).valid,
  ).toBe(false);
});

test.runIf(existsSync('/usr/lib/postgresql')).each([
  ['', ['state', 'crash']],
  ['yes', []],
])('races counts calls as effects, with FIXED=%s', async (FIXED, kinds) => {
  const target = shop({
    databases: { db: { kind: 'postgres', schema: fixture('schema.sql') } },
    plan: ({ urls }) => ({ command: ['node', fixture('shop.mjs')], environment: { DB: urls.db, FIXED } }),
  });
  const { findings, valid } = await races({
    target,
    workload: scenarioOf(({ post }) => post('/pay')),
    seed: 1,
    stages: 1,
    store,
    report: false,
  });
  expect(findings).toMatchObject(kinds.map((kind) => ({ kind, places: ['api-example-com'] })));
  expect(valid).toBe(kinds.length === 0);
});

test.each([
  ['/retry', [{ kind: 'state', form: 'lost-response', places: ['api-example-com'], cause: { isConfirmed: true } }]],
  ['/retryTwice', [{ form: 'lost-response', order: { holds: [{}, {}] } }]],
  ['/retry/order-1', []],
  ['/refund', []],
  ['/refund/order-1', []],
])('races loses the response to the call of %s', async (path, expected) => {
  const workload = scenarioOf(({ post }) => post(path));
  const { findings, pairs } = await races({ target: shop(), workload, seed: 1, store, report: false });
  expect(findings).toMatchObject(expected);
  expect(pairs).toContainEqual(expect.objectContaining({ form: 'lost-response', orders: 2 }));
});
