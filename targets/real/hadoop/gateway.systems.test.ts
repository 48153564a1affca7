import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { callGateway, gatewayPort, openGateway } from './gateway.ts';

const never = new AbortController().signal;
const host = '127.0.0.1';

test('only status 409 from a gateway is a definite failure', async () => {
  const server = createServer((request, response) => {
    void json(request).then((body) => response.writeHead(Number(request.url?.slice(1))).end(JSON.stringify(body)));
  }).listen(0, host);
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const endpoint = { node: 'n1', host, ports: { [gatewayPort]: port }, address: `${host}:${port}` };
  const client = openGateway({ endpoint });
  onTestFinished(() => {
    client.close();
    server.close();
  });
  const answeredWith = (status: number) => client.invoke({ f: String(status), key: 'k', value: 7 }, never);
  expect(await answeredWith(200)).toEqual({ type: 'ok', value: { key: 'k', value: 7 } });
  expect(await answeredWith(409)).toMatchObject({ type: 'fail' });
  await expect(answeredWith(500)).rejects.toThrow();
  await expect(callGateway(endpoint, '409', never)).rejects.toThrow();
});
