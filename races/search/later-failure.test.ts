import { expect, test } from 'vitest';
import { laterFailureOf } from './later-failure.ts';

const probes = ['edit', 'login'].map((name) => ({ name, request: {}, bindings: [], lookups: [] }));

const replyOf = (status) => ({ kind: status < 400 ? 'ok' : status < 500 ? 'refused' : 'error', status });

const loginGets =
  (status, { alone = status, address = '' } = {}) =>
  async (sent) =>
    sent.map(({ name }) => ({ address, reply: replyOf(name !== 'login' ? 200 : sent.length > 1 ? status : alone) }));

test.each([
  [500, 302],
  [409, 200],
  [500, 409],
])('reports %i in place of %i', async (status, serial) => {
  expect(await laterFailureOf(probes, loginGets(status), [loginGets(serial)])).toEqual({
    request: 'login',
    reply: replyOf(status),
    serialReply: replyOf(serial),
  });
});

test.each([
  ['one serial order has too', loginGets(500), [loginGets(200), loginGets(500)]],
  ['needs an earlier probe', loginGets(500, { alone: 200 }), [loginGets(200)]],
  ['is about another row', loginGets(404, { address: '[7]' }), [loginGets(200)]],
  ['has no serial reply', loginGets(500), [async () => []]],
])('reports no failure that %s', async (_, race, serialOrders) => {
  expect(await laterFailureOf(probes, race, serialOrders)).toBeUndefined();
});
