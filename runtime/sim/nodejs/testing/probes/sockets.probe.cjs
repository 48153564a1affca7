const dgram = require('node:dgram');
const dns = require('node:dns');
const fs = require('node:fs');
const net = require('node:net');
const { promisify } = require('node:util');
const { probe, failure, listen, next, once, sleep, text } = require('./probing.cjs');

const host = '127.0.0.1';

/** Returns both ends of a new connection. */
async function pair(options = {}) {
  const server = net.createServer(options);
  const client = net.connect({ host, port: await listen(server), ...options });
  const [[accepted]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
  return [client, accepted];
}

async function eventsOf(socket) {
  const seen = [];
  for (const name of ['connect', 'ready', 'end', 'error', 'close']) {
    socket.on(name, (value) => seen.push(value?.code ? `${value.syscall} ${value.code}` : `${name} ${value}`));
  }
  await next(socket.resume(), 'close');
  return seen;
}

async function unusedPort() {
  const server = net.createServer();
  const port = await listen(server);
  await once(server.close(), 'close');
  return port;
}

probe('lookup', async () => [
  await promisify(dns.lookup)('localhost', 4),
  await dns.promises.lookup(host, { all: true }),
  await dns.promises.lookup('::1'),
]);

probe('echo', async () => {
  const [client, accepted] = await pair();
  accepted.pipe(accepted);
  const addresses = [
    client.remoteAddress,
    client.remoteFamily,
    client.localPort === accepted.remotePort,
    accepted.localAddress,
  ];
  client.write('68c3a9', 'hex');
  return [addresses, await text(client.end('llo')), client.bytesRead, client.bytesWritten];
});

probe('events', async () => eventsOf(net.connect(await listen(net.createServer((socket) => socket.end())), host)));
probe('refused', async () => eventsOf(net.connect(await unusedPort(), host)));
probe('destroyed while connecting', async () => eventsOf(net.connect(await unusedPort(), host).destroy()));

probe('second address', async () => {
  const port = await listen(net.createServer((socket) => socket.end('reached')));
  const addresses = ['127.0.0.2', host].map((address) => ({ address, family: 4 }));
  return text(net.connect({ host: 'two.test', port, lookup: (_, __, done) => done(null, addresses) }));
});

probe('connecting again', async () => {
  const port = await listen(net.createServer((socket) => socket.end('again')));
  const client = net.connect(await unusedPort(), host).on('error', () => {});
  await next(client, 'close');
  return String(await once(client.connect(port, host), 'data'));
});

probe('address in use', async () => {
  const port = await listen(net.createServer());
  return failure(() => once(net.createServer().listen(port, host), 'listening'), ['code', 'syscall', 'address']);
});

probe('half-close', async () => {
  const [client, accepted] = await pair({ allowHalfOpen: true });
  client.end('question');
  await once(accepted.resume(), 'end');
  await sleep(2);
  accepted.end('answer');
  return [client.readyState, await text(client)];
});

probe('reset', async () => {
  const [client, accepted] = await pair();
  return Promise.all([eventsOf(client), eventsOf(accepted.resetAndDestroy())]);
});

probe('writing to a closed peer', async () => {
  const [client, accepted] = await pair({ allowHalfOpen: true });
  accepted.destroy();
  await once(client.resume(), 'end');
  const timer = setInterval(() => client.write('a'), 1);
  const { code, syscall } = await next(client, 'error');
  clearInterval(timer);
  return [code, syscall];
});

probe('back pressure', async () => {
  const [client, accepted] = await pair();
  let isWritten = false;
  const isAccepted = client.write(Buffer.alloc(2 ** 24), () => (isWritten = true));
  await sleep(10);
  const before = [isAccepted, isWritten, client.writableLength];
  let bytes = 0;
  accepted.on('data', (chunk) => (bytes += chunk.length));
  await once(client, 'drain');
  client.end();
  await once(accepted, 'end');
  return [before, isWritten, bytes];
});

probe('destroyed during a write', async () => {
  const [client, accepted] = await pair();
  const written = new Promise((resolve) => client.write(Buffer.alloc(2 ** 24), resolve));
  client.destroy();
  const error = await written;
  await once(accepted.resume(), 'end');
  return [error?.code, accepted.bytesRead < 2 ** 24];
});

probe('several writers', async () => {
  const received = [];
  const port = await listen(net.createServer((socket) => received.push(text(socket))));
  const write = async (letter) => {
    const client = net.connect(port, host);
    for (let i = 0; i < 20; i++) {
      client.cork();
      client.write(letter);
      client.write(Buffer.from(`${i}`));
      client.uncork();
      if (i % 5 === 0) await sleep(1);
    }
    await once(client.end().resume(), 'close');
  };
  await Promise.all(['a', 'b', 'c'].map(write));
  return (await Promise.all(received)).sort();
});

probe('idle timeout', async () => {
  const [client] = await pair();
  await once(client.setNoDelay().setKeepAlive(true, 1000).setTimeout(5), 'timeout');
  return [client.destroyed, client.destroy().timeout];
});

probe('own read buffer', async () => {
  const port = await listen(net.createServer((socket) => socket.end('abcdefgh')));
  let received = '';
  const callback = (count, buffer) => {
    received += buffer.toString('latin1', 0, count);
  };
  await once(net.connect({ host, port, onread: { buffer: Buffer.alloc(3), callback } }), 'close');
  return received;
});

probe('closing a server waits for its connections', async () => {
  const [client, { server }] = await pair();
  const seen = [await promisify(server.getConnections).call(server)];
  const closed = once(server.close(), 'close').then(() => seen.push('closed'));
  await sleep(2);
  seen.push('ending');
  client.end();
  return (await closed) && seen;
});

probe('Unix socket', async () => {
  const path = `${fs.mkdtempSync(`${require('node:os').tmpdir()}/probe-`)}/socket`;
  const missing = await eventsOf(net.connect(path));
  const server = net.createServer((socket) => socket.end(`${socket.remoteAddress}`)).listen(path);
  const seen = [missing, server.address() === path, await text(net.connect(path))];
  server.close();
  return seen;
});

probe('UDP', async () => {
  const [a, b] = [dgram.createSocket('udp4'), dgram.createSocket('udp4')];
  await once(a.bind(0, host), 'listening');
  const { port } = a.address();
  const arrival = once(a, 'message');
  const sent = await promisify(b.send).call(b, ['he', 'llo'], port, host);
  const [message, from] = await arrival;
  a.send('', from.port, from.address);
  const seen = [sent, String(message), from.address, from.size, (await once(b, 'message'))[0]];
  seen.push(await failure(() => promisify(b.send).call(b, Buffer.alloc(70_000), port, host)));
  const third = dgram.createSocket('udp4');
  seen.push(await failure(() => once(third.bind(port, host), 'listening')));
  await promisify(b.connect).call(b, port, host);
  b.send('connected');
  seen.push(b.remoteAddress().port === port, String((await once(a, 'message'))[0]));
  await once(a.close(), 'close');
  b.send('refused');
  seen.push((await once(b, 'error'))[0].message);
  await Promise.all([b, third].map((socket) => once(socket.close(), 'close')));
  return seen;
});
