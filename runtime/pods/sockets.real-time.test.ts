import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { connectionCountIn, listenersIn } from './sockets.ts';

const here = { run: async (script) => (await execa('bash', ['-c', script])).stdout };

test.skipIf(process.platform !== 'linux')('listeners and connections are read from the kernel', async () => {
  const servers = ['127.0.0.1', '0.0.0.0'].map((host) => createServer((socket) => socket.end()).listen(0, host));
  onTestFinished(() => servers.forEach((server) => void server.close()));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const [inner, outer] = servers.map((server) => server.address().port);
  const before = await connectionCountIn(here);
  await once(connect(inner, '127.0.0.1').resume(), 'close');
  expect(await connectionCountIn(here)).toBeGreaterThan(before);
  const uid = process.getuid();
  expect(await listenersIn(here)).toEqual(
    expect.arrayContaining([
      { address: expect.any(String), port: inner, isLoopback: true, uid },
      { address: '0.0.0.0', port: outer, isLoopback: false, uid },
    ]),
  );
});
