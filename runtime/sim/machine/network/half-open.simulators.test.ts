import { expect, test } from 'vitest';
import { useCluster } from '../../nodejs/testing/cluster.ts';
import { ConnectionEnd } from './connection.ts';

const { inCluster } = useCluster();

function server(answers) {
  require('node:net')
    .createServer((socket) => socket.on('data', (data) => answers && socket.write(data)))
    .listen(80);
}

function client(keepAlive) {
  setInterval(() => {}, 60_000);
  setTimeout(() => {
    const options = { port: 80, host: 'n2', allowHalfOpen: true, keepAlive, keepAliveInitialDelay: 1000 };
    require('node:net').connect(options).on('error', console.log).resume().write('request');
  }, 100);
}

const losePower = ({ n2 }) => n2.losePower();

test.each([
  ['a power failure during a request', losePower, {}, [true]],
  ['a power failure after a response', losePower, { answers: true }, [false]],
  ['a power failure that keep-alive detects', losePower, { keepAlive: true }, []],
  ['a kill', ({ n2 }) => n2.kill(), {}, []],
  ['a pause', ({ n2 }) => n2.program.pause(), {}, []],
  ['a partition', ({ links }) => links.partition([{ from: 'n2', to: 'n1' }]), {}, []],
])('the half-open connections after %s', async (_, inject, { answers, keepAlive }, unanswered) => {
  let connections = [];
  await inCluster(async (cluster) => {
    cluster.n2.start(server, answers);
    cluster.n1.start(client, keepAlive);
    await cluster.until(500);
    await inject(cluster);
    await cluster.until(20_000);
    connections = ConnectionEnd.halfOpenIn(cluster.n1.machine.world);
  });
  expect(connections).toEqual(unanswered.map((isUnanswered) => ({ from: 'n1', to: 'n2', isUnanswered })));
});
