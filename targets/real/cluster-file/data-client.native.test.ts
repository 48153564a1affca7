import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { maskSecrets } from '../../../harness/secrets/secrets.ts';
import { clientsOf } from './clients.ts';
import { DataClient } from './data-client.ts';
import { fieldsOf } from './replies/fields.ts';
import { ReplyReader } from './replies/reply-reader.ts';
import { Requests } from './requests.ts';
import { Source } from './source.ts';

function write(settings, port = 1, signal = new AbortController().signal) {
  const endpoint = { node: 'n1', host: '127.0.0.1', ports: { [port]: port }, address: `127.0.0.1:${port}` };
  const all = { client: 'command 1', read: 'echo 110000001', ...settings };
  const requests = new Requests({ settings: all, source: new Source() }, [endpoint], [], {});
  const reader = new ReplyReader();
  reader.learn('write', fieldsOf({ status: 'exit code 0', kind: 'success', text: 'copies 3' }, undefined));
  return new DataClient(requests, reader, endpoint).invoke({ f: 'write', key: 1, value: 1 }, signal);
}

async function listen(onConnection) {
  const server = createServer((socket) => onConnection(socket.on('error', () => {}).resume())).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return server.address().port;
}

test('a read confirms a write whose command has logged a retry', async () => {
  expect((await write({ write: 'echo retrying >&2; echo copies 3' })).type).toBe('ok');
});

test('the exchanges of a write include the read that confirms it', async () => {
  expect((await write({ write: 'true {key} {value}; echo copies 1' })).exchanges).toEqual([
    { request: 'true k1 110000001; echo copies 1', reply: 'exit code 0: copies 1' },
    { request: 'echo 110000001', reply: 'exit code 0: 110000001' },
  ]);
});

test('a read confirms no write of a store that is only durable', async () => {
  expect((await write({ write: 'echo copies 1', promise: 'durable' })).type).toBe('info');
});

test("a timeout ends a command's children", async () => {
  const timeout = new AbortController();
  const closings = [];
  const port = await listen((socket) => {
    closings.push(once(socket, 'close'));
    timeout.abort();
  });
  const line = "bash -c 'cat < /dev/tcp/{ip}/{port}' | cat";
  await expect(write({ write: line }, port, timeout.signal)).rejects.toThrow('timeout');
  await closings[0];
});

test.for([
  ['http', 'HTTP/1.1 200 OK\r\n\r\n'],
  ['resp', '$9999999\r\n'],
])('the %s client gives up an endless reply', async ([kind, start]) => {
  const port = await listen((socket) => socket.once('data', () => socket.write(start + 'x'.repeat(2 ** 21))));
  await expect(write({ client: `${kind} 1`, write: 'PUT /' }, port)).rejects.toThrow('is longer than');
});

test('the password and the credentials of a curl line are masked', () => {
  const read = "curl -H 'Authorization: Bearer sesame-1' h/?token={key}";
  clientsOf({ client: 'http 1', write: 'PUT /{key} {value}', read, password: 'sesame-2' }, new Source());
  expect(maskSecrets('sesame-1 sesame-2 {key}')).toMatch(/^\*+ \*+ \{key\}$/);
});
