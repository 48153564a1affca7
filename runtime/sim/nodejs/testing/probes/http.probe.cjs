const { AsyncLocalStorage } = require('node:async_hooks');
const http = require('node:http');
const net = require('node:net');
const zlib = require('node:zlib');
const ws = require('ws');
const { probe, failure, listen, next, once, sleep, text } = require('./probing.cjs');

const host = '127.0.0.1';
const serve = async (handle, options = {}) => `http://${host}:${await listen(http.createServer(options, handle))}/`;
const get = async (url, options = {}) => (await once(http.get(url, options), 'response'))[0];
const echo = (request, response) => request.pipe(response);

/** Sends raw bytes, and returns the status lines that arrive before the server closes the connection. */
async function statusesAfter(url, bytes) {
  const socket = net.connect(new URL(url).port, host);
  let received = '';
  // On a busy machine the server can time out before it reads the bytes, and then its close is a reset.
  socket.on('data', (chunk) => (received += chunk)).on('error', () => {});
  socket.write(bytes);
  await next(socket, 'close');
  return received.match(/HTTP\/1.1 \d+/g);
}

probe('headers', async () => {
  const response = await get(await serve((_, reply) => reply.setHeader('a', ['1', '2']).end('body')));
  const { date, ...others } = response.headers;
  const names = response.rawHeaders.filter((_, i) => i % 2 === 0).sort();
  return [others, names, Math.abs(Date.parse(date) - Date.now()) < 30_000, await text(response)];
});

probe('keep-alive', async () => {
  const url = await serve((request, response) => response.end(`${request.socket.remotePort}`));
  const port = async (options) => text(await get(url, options));
  const first = await port();
  await sleep(1);
  return [first === (await port()), first === (await port({ agent: false }))];
});

probe('idle connections are closed', async () =>
  statusesAfter(
    await serve(echo, { keepAliveTimeout: 1, keepAliveTimeoutBuffer: 0 }),
    'GET / HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(2),
  ),
);

const impatient = { headersTimeout: 20, requestTimeout: 40, connectionsCheckingInterval: 10 };
probe('headersTimeout', async () => statusesAfter(await serve(echo, impatient), 'GET / HTTP/1.1\r\nHo'));
probe('requestTimeout', async () =>
  statusesAfter(await serve(() => {}, impatient), 'PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nab'),
);
probe('malformed request', async () => statusesAfter(await serve(echo), 'nonsense\r\n\r\n'));

probe('chunked and large bodies', async () => {
  const request = http.request(await serve(echo), { method: 'POST' });
  for (let i = 0; i < 3; i++) request.write('x'.repeat(400_000));
  const [response] = await once(request.end(), 'response');
  return [response.headers['transfer-encoding'], (await text(response)).length];
});

probe('client timeout', async () => {
  const request = http.get(await serve(() => {}), { timeout: 5 });
  await once(request, 'timeout');
  return (await next(request.destroy(), 'error')).code;
});

probe('hang-ups', async () => [
  await failure(async () => get(await serve(({ socket }) => socket.destroy())), ['code', 'message']),
  await failure(async () => text(await get(await serve((_, reply) => reply.write('a', () => reply.destroy()))))),
]);

probe('a handler that throws', async () => {
  const url = await serve((_, response) => {
    process.once('uncaughtException', ({ message }) => response.end(message));
    throw new Error('from the handler');
  });
  return text(await get(url, { agent: false }));
});

probe('upgrade', async () => {
  const server = http.createServer().on('upgrade', (_, socket) => {
    socket.write('HTTP/1.1 101 OK\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n');
    socket.pipe(socket);
  });
  const headers = { connection: 'upgrade', upgrade: 'echo' };
  const [, socket] = await once(http.get({ host, port: await listen(server), headers }), 'upgrade');
  return text(socket.end('raw'));
});

probe('async context', async () => {
  const storage = new AsyncLocalStorage();
  const url = await serve((_, response) => response.end(`${storage.getStore()}`));
  const ask = async () => [await text(await get(url)), await (await fetch(url)).text(), storage.getStore()];
  return Promise.all([1, 2].map((id) => storage.run(id, ask)));
});

probe('fetch', async () => {
  const response = await fetch(new Request(await serve(echo), { method: 'POST', body: '{"a":1}' }));
  return [response instanceof Response, response.status, await response.clone().text(), await response.json()];
});

probe('fetch with a redirect and gzip', async () => {
  const url = await serve((request, response) =>
    request.url === '/'
      ? response.writeHead(302, { location: '/moved' }).end()
      : response.writeHead(200, { 'content-encoding': 'gzip' }).end(zlib.gzipSync('unpacked')),
  );
  const response = await fetch(url);
  return [response.redirected, await response.text()];
});

probe('fetch with streams and forms', async () => {
  const url = await serve((request, response) =>
    request.pipe(response.setHeader('content-type', request.headers['content-type'] ?? '')),
  );
  const streamed = await fetch(url, { method: 'POST', body: new Blob(['a', 'b']).stream(), duplex: 'half' });
  const body = new FormData();
  body.set('file', new Blob(['content']), 'name');
  const form = await (await fetch(url, { method: 'POST', body })).formData();
  return [await text(streamed.body), await form.get('file').text()];
});

probe('fetch failures', async () => {
  const controller = new AbortController();
  const started = await fetch(await serve((_, response) => response.write('a')), { signal: controller.signal });
  controller.abort();
  return [
    await failure(() => started.text(), ['name']),
    await failure(async () => fetch(await serve(() => {}), { signal: AbortSignal.timeout(5) }), ['name']),
    await fetch(await serve(({ socket }) => socket.resetAndDestroy())).catch(({ cause }) => cause.code),
  ];
});

for (const [name, Client] of Object.entries({ ws: ws.WebSocket, global: globalThis.WebSocket })) {
  if (Client === undefined) continue;
  probe(`WebSocket (${name})`, async () => {
    const server = http.createServer();
    new ws.WebSocketServer({ server, perMessageDeflate: true }).on('connection', (socket) =>
      socket.on('message', (data) => socket.send(`${data}`.repeat(1000), () => socket.close(4000, 'done'))),
    );
    const client = new Client(`ws://${host}:${await listen(server)}`);
    const event = (type) => new Promise((resolve) => client.addEventListener(type, resolve));
    const [message, close] = [event('message'), event('close')];
    await event('open');
    client.send('hello');
    return [(await message).data.length, (await close).code, (await close).reason];
  });
}
