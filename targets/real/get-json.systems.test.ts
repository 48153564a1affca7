import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { getJson } from './get-json.ts';

const never = new AbortController().signal;

/** Starts a server that answers with the number of the request's connection. */
async function startServer() {
  const sockets = [];
  const server = createServer((request, response) => {
    if (request.url === '/lost') request.socket.destroy();
    else response.end(`${sockets.indexOf(request.socket)}`);
  }).on('connection', (socket) => sockets.push(socket));
  server.keepAliveTimeout = 0;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const endpoint = { host: '127.0.0.1', ports: { 80: server.address().port } };
  return {
    get: (path, polling) => getJson(endpoint, 80, path, never, polling),
    openCount: () => sockets.filter(({ destroyed }) => !destroyed).length,
  };
}

test('each single request has a connection of its own', async () => {
  const { get, openCount } = await startServer();
  expect([await get('/'), await get('/')]).toEqual([0, 1]);
  await expect.poll(openCount).toBe(0);
});

test('a series of polls keeps its connection, replaces a lost one, and closes it at its end', async () => {
  const { get, openCount } = await startServer();
  const polling = new AbortController();
  expect([await get('/', polling.signal), await get('/', polling.signal)]).toEqual([0, 0]);
  await expect(get('/lost', polling.signal)).rejects.toMatchObject({ sent: true });
  expect(await get('/', polling.signal)).toBe(1);
  polling.abort();
  await expect.poll(openCount).toBe(0);
});
