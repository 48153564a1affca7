const crypto = require('node:crypto');
const http2 = require('node:http2');
const https = require('node:https');
const net = require('node:net');
const tls = require('node:tls');
const { promisify } = require('node:util');
const grpc = require('@grpc/grpc-js');
const { probe, failure, listen, next, once, sleep, text } = require('./probing.cjs');

const host = '127.0.0.1';
const { server: own, client } = JSON.parse(process.env.CREDENTIALS);
const { ca } = client;
const echo = (socket) => socket.on('error', () => {}).pipe(socket);

for (const maxVersion of ['TLSv1.2', 'TLSv1.3']) {
  probe(maxVersion, async () => {
    const server = tls.createServer({ ...own, maxVersion, requestCert: true, ALPNProtocols: ['b'] }, echo);
    const socket = tls.connect({ host, port: await listen(server), ...client, ALPNProtocols: ['a', 'b'] });
    const [[accepted]] = await Promise.all([once(server, 'secureConnection'), once(socket, 'secureConnect')]);
    const names = [socket, accepted].map((each) => [each.getPeerCertificate().subject.CN, each.remoteAddress]);
    const facts = [socket.authorized, socket.alpnProtocol, socket.getProtocol(), names];
    return [facts, (await text(socket.end('x'.repeat(1_200_000)))).length];
  });
}

probe('verification', async () => {
  const port = await listen(tls.createServer(own, echo));
  const connect = (options) => failure(() => once(tls.connect({ host, port, ...options }), 'secureConnect'));
  return [await connect({}), await connect({ ca, servername: 'other.test' })];
});

probe('a peer without TLS', async () => {
  const connect = async (accept) =>
    once(tls.connect({ host, port: await listen(net.createServer(accept)) }), 'secureConnect');
  return [
    await failure(() => connect((socket) => socket.resume().end('plain text'))),
    await failure(() => connect((socket) => socket.once('data', () => socket.resetAndDestroy()))),
  ];
});

probe('TLS on an open socket', async () => {
  const server = net.createServer((socket) => echo(new tls.TLSSocket(socket, { isServer: true, ...own })));
  const socket = net.connect(await listen(server), host);
  await once(socket, 'connect');
  return text(tls.connect({ socket, ca, host }).end('upgraded'));
});

probe('https with work on the thread pool', async () => {
  const server = https.createServer(own, (_, response) => {
    response.write('key ');
    crypto.pbkdf2('a', 'b', 1000, 4, 'sha1', (_, key) => response.end(key.toString('hex')));
  });
  const port = await listen(server);
  const get = async () => {
    const [response] = await once(https.get({ host, port, ca }), 'response');
    return [await text(response), response.req.reusedSocket, await sleep(1)];
  };
  return [await get(), await get(), await fetch(`https://${host}:${port}`).catch(({ cause }) => cause.code)];
});

for (const scheme of ['http', 'https']) {
  probe(`HTTP/2 over ${scheme}`, async () => {
    const handle = (request, response) => {
      if (request.url === '/refused') return request.stream.close(http2.constants.NGHTTP2_CANCEL);
      response.addTrailers({ sum: '1' });
      return request.pipe(response);
    };
    const server = scheme === 'http' ? http2.createServer(handle) : http2.createSecureServer(own, handle);
    const session = http2.connect(`${scheme}://${host}:${await listen(server)}`, { ca });
    const post = async (size) => {
      const stream = session.request({ ':method': 'POST' }).end('x'.repeat(size));
      const [headers, trailers, body] = await Promise.all([
        next(stream, 'response'),
        next(stream, 'trailers'),
        text(stream),
      ]);
      return [headers[':status'], Math.abs(Date.parse(headers.date) - Date.now()) < 30_000, trailers.sum, body.length];
    };
    const seen = await Promise.all([1, 100_000, 10].map(post));
    const refused = session.request({ ':path': '/refused' }).resume();
    await next(refused, 'close');
    console.error(await promisify(session.ping).call(session));
    await promisify(session.close).call(session);
    return [seen, refused.rstCode];
  });
}

probe('HTTP/2 loses its connection', async () => {
  let socket;
  const server = http2.createServer(() => socket.resetAndDestroy()).on('connection', (each) => (socket = each));
  const session = http2.connect(`http://${host}:${await listen(server)}`);
  return (await Promise.all([next(session, 'error'), next(session.request(), 'error')])).map(({ code }) => code);
});

probe('gRPC', async () => {
  const codec = {
    requestSerialize: Buffer.from,
    responseSerialize: Buffer.from,
    requestDeserialize: String,
    responseDeserialize: String,
  };
  const method = (path, isStream) => ({ path, requestStream: isStream, responseStream: isStream, ...codec });
  const service = { unary: method('/s/unary', false), chat: method('/s/chat', true) };
  const server = new grpc.Server();
  server.addService(service, {
    unary: ({ request }, done) => request !== 'ignored' && done(request === 'bad' ? { code: 5 } : null, `${request}!`),
    chat: (call) => call.pipe(call),
  });
  const port = await promisify(server.bindAsync).call(server, `${host}:0`, grpc.ServerCredentials.createInsecure());
  const stub = new (grpc.makeGenericClientConstructor(service))(`${host}:${port}`, grpc.credentials.createInsecure());
  const unary = promisify(stub.unary).bind(stub);
  const chat = stub.chat();
  chat.write('a');
  const seen = [
    await chat.end('b').toArray(),
    await unary('hello'),
    await failure(() => unary('bad')),
    await failure(() => unary('ignored', { deadline: Date.now() + 20 })),
  ];
  stub.close();
  await promisify(server.tryShutdown).call(server);
  return seen;
});
