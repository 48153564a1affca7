import { expect, test } from 'vitest';
import { Cluster } from './testing/cluster.ts';

/** The replicas of x are n3, n2, and n1. */
const registers = () => new Cluster({ service: 'register', config: { quorums: 'strict' } });

test('even with strict quorums and R + W > N, a read can see the new value and the next read the old one', () => {
  const cluster = registers();
  cluster.write('n3', 1);
  cluster.settle();
  cluster.write('n3', 2);
  cluster.sync('n3');
  // The write is unacknowledged and still in flight to n2 and n1.
  const read = (id) => {
    const msgId = cluster.request('c9', id, { type: 'read', key: 'x' });
    for (const [src, dest] of [
      [id, 'n2'],
      ['n2', id],
    ]) {
      const isNext = (message) => message.src === src && message.dest === dest && /^fetch/.test(message.body.type);
      cluster.deliver(cluster.network.findIndex(isNext));
    }
    return cluster.reply('c9', msgId).value;
  };
  expect([read('n3'), read('n1')]).toEqual([2, 1]);
  cluster.settle();
  expect([read('n3'), read('n1')]).toEqual([2, 2]);
});

test('a duplicated forward is executed once', () => {
  const cluster = new Cluster({ nodes: 4 });
  cluster.write('n1', 7);
  cluster.deliver(0, true);
  cluster.settle();
  expect(cluster.valuesOn('n4')).toEqual([7]);
});

test('invalid requests are rejected', () => {
  const cluster = new Cluster();
  const ask = (body) => cluster.reply('c9', cluster.request('c9', 'n1', body));
  expect(ask({ type: 'write', key: 'x' })).toMatchObject({ code: 12 });
  expect(ask({ type: 'write', key: 'x', value: 1, context: [1] })).toMatchObject({ code: 12 });
  expect(ask({ type: 'cas', key: 'x', from: 1, to: 2 })).toMatchObject({ code: 10 });
});
