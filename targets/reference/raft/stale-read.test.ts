import { expect, test } from 'vitest';
import { Cluster } from './testing/cluster.ts';

const write = (key: string, value: number) => ({ type: 'write', key, value }) as never;
const read = (key: string) => ({ type: 'read', key }) as never;

test('the rejection of a heartbeat from an earlier incarnation does not confirm a read', () => {
  const cluster = new Cluster();
  cluster.elect('n1');
  cluster.request('c0', 'n1', write('x', 1));
  cluster.settle();
  for (let i = 0; i < 10; i++) cluster.heartbeat('n1');
  // Delay the last heartbeat to n2.
  cluster.fire('n1', 'heartbeat');
  const late = cluster.network.find(({ src, dest }) => src === 'n1' && dest === 'n2');
  if (late === undefined) throw new Error('no heartbeat to n2');
  cluster.network.splice(cluster.network.indexOf(late), 1);
  cluster.settle();
  // n1 restarts and is reelected. n2 then receives the delayed heartbeat and rejects it.
  cluster.crash('n1');
  cluster.start('n1');
  cluster.elect('n1');
  cluster.receive(late);
  const refusal = cluster.network.find(({ src, dest }) => src === 'n2' && dest === 'n1');
  if (refusal === undefined) throw new Error('n2 did not refuse');
  cluster.network.splice(cluster.network.indexOf(refusal), 1);
  // With n1 partitioned, n3 elects n2, which acknowledges a write.
  cluster.elect('n2', ['n1']);
  const written = cluster.request('c1', 'n2', write('x', 2));
  cluster.settle(['n1']);
  expect(cluster.reply('c1', written)).toMatchObject({ type: 'write_ok' });
  const asked = cluster.request('c2', 'n1', read('x'));
  cluster.receive(refusal);
  expect(cluster.reply('c2', asked)).toBeUndefined();
});
