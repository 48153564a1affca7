import { expect, test } from 'vitest';
import { describeUnmodelled } from '../../../../harness/unmodelled.ts';
import { useCluster } from '../testing/cluster.ts';
import { unmodelledFeaturesOf } from '../unmodelled.ts';

const { inCluster } = useCluster();

test('a paused server completes only the handshakes that fit into its backlog', async () => {
  const { n1 } = await inCluster(async ({ n1, n2, until }) => {
    n2.start(() => require('node:net').createServer().listen({ port: 80, backlog: 1 }));
    await until(100);
    n2.program.pause();
    n1.start(() => {
      for (const ms of [100, 200, 300])
        setTimeout(() => require('node:net').connect(80, 'n2', () => console.log(ms)), ms);
    });
    await until(900);
    n2.program.resume();
    await until(5000);
  });
  expect(n1.timesMs.map((ms) => Math.floor(ms / 1000))).toEqual([0, 0, 1]);
});

test('each option that has no effect gets one warning, which names its users', async () => {
  function program() {
    const net = require('node:net');
    net.createServer().listen({ port: 80, host: '::', ipv6Only: true });
    for (const localPort of [4000, 4001]) net.connect({ port: 80, host: '::1', localPort });
  }
  let features = [];
  await inCluster(async ({ n1, n2, until }) => {
    for (const node of [n1, n2]) node.start(program);
    await until(1000);
    features = n1.machine.world.stateOf(unmodelledFeaturesOf).all;
  });
  expect(describeUnmodelled(features).toSorted()).toEqual(
    ['ipv6Only', 'localPort'].map((name) =>
      expect.stringMatching(`^node on n1, node on n2 used the option ${name}, .* no effect`),
    ),
  );
});
