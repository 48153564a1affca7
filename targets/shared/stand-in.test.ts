import { expect, test } from 'vitest';
import { standIn } from './stand-in.ts';

const node = (id) => {
  const state = standIn.create({ id, nodeIds: ['n1', 'n2', 'n3'], config: {} });
  const receive = (src, body) =>
    standIn
      .step(state, { type: 'message', nowMs: 0, message: { src, dest: id, body } })
      .filter(({ type }) => type === 'send')
      .map(({ to, body: { client, via } }) => [to, client, via]);
  return { state, receive };
};

const request = { type: 'read', key: 'x', msg_id: 1 };

test('relays requests to the peer it last heard from, and never replies', () => {
  const { receive } = node('n1');
  expect(receive('c1', request)).toEqual([['n2', 'c1', ['n1']]]);
  expect(receive('n3', { type: 'request-vote', term: 7 })).toEqual([]);
  expect(receive('c1', request)).toEqual([['n3', 'c1', ['n1']]]);
});

test('forwards relayed requests without looping', () => {
  const { receive } = node('n3');
  expect(receive('n1', { type: 'relay', client: 'c1', request, via: ['n1'] })).toEqual([['n2', 'c1', ['n1', 'n3']]]);
  expect(receive('n2', { type: 'relay', client: 'c1', request, via: ['n1', 'n2'] })).toEqual([]);
});
