import { expect, test } from 'vitest';
import { describeUnmodelled } from '../../../../harness/results/unmodelled.ts';
import { useCluster } from '../../nodejs/testing/cluster.ts';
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

test('a connection comes from its localPort', async () => {
  const { n1 } = await inCluster(async ({ n1, until }) => {
    n1.start(() => {
      const net = require('node:net');
      net.createServer(({ remotePort }) => console.log(`${remotePort}`)).listen(80);
      net.connect({ port: 80, host: 'n1', localPort: 4000 });
    });
    await until(1000);
  });
  expect(n1.lines).toEqual(['4000']);
});

test('an option that has no effect gets one warning, which names its users', async () => {
  function program() {
    for (const port of [80, 81]) require('node:net').createServer().listen({ port, host: '::', ipv6Only: true });
  }
  let features = [];
  await inCluster(async ({ n1, n2, until }) => {
    for (const node of [n1, n2]) node.start(program);
    await until(1000);
    features = n1.machine.world.stateOf(unmodelledFeaturesOf).all;
  });
  expect(describeUnmodelled(features)).toEqual([
    expect.stringMatching(/^node on n1, node on n2 used the option ipv6Only, .* no effect/),
  ]);
});
