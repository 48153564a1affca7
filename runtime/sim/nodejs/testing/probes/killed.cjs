/** Is killed in the middle of many kinds of requests, none of which may keep the run in memory. */
const { AsyncLocalStorage, createHook } = require('node:async_hooks');
const channels = require('node:diagnostics_channel');
const fs = require('node:fs');
const http = require('node:http');
const http2 = require('node:http2');
const https = require('node:https');
const net = require('node:net');
const tls = require('node:tls');
const zlib = require('node:zlib');
const { listen, once } = require('./probing.cjs');

const host = '127.0.0.1';
const { server: own, client } = JSON.parse(process.env.CREDENTIALS);
const large = Buffer.alloc(2 ** 21);
const begin = (_, response) => response.write(large);

async function main() {
  const url = `http://${host}:${await listen(http.createServer(begin))}`;
  const secureUrl = `https://${host}:${await listen(http2.createSecureServer({ ...own, allowHTTP1: true }, begin))}`;
  const sessions = [`http://${host}:${await listen(http2.createServer(begin))}`, secureUrl].map((each) =>
    http2.connect(each, client),
  );
  tls.connect({ host, port: await listen(net.createServer()) });
  const requests = [
    http.request(url, { method: 'POST', timeout: 100_000 }),
    https.request(secureUrl, { method: 'POST', ...client }),
    ...sessions.map((session) => session.request({ ':method': 'POST' })),
  ];
  for (const request of requests) request.write(large);
  await Promise.all([
    fetch(url, { signal: AbortSignal.any([AbortSignal.timeout(100_000)]) }),
    ...requests.map((each) => once(each, 'response')),
  ]);
  require('node:dgram').createSocket('udp4').bind(0, host);
  channels.subscribe('http.client.request.start', () => large);
  channels.channel('net.client.socket').subscribe(() => large);
  createHook({ init: () => large }).enable();
  fs.createReadStream(__filename).pipe(zlib.createGzip()).write(large);
  for (const session of sessions) session.ping(() => {});
  setInterval(() => {}, 100_000);
  http.get(url);
  console.log('all are in flight');
  process.kill(process.pid, 'SIGKILL');
}

void new AsyncLocalStorage().run(process, main);
