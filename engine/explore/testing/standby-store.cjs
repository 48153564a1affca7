// A store whose first node copies each write to the standbys that have joined it. They refuse clients.
// Arguments: its id, its folder, the first node's address, and the times in seconds until a standby joins and may take over.
const fs = require('node:fs');
const http = require('node:http');

const [id, folder, first, joinsAfterS, takesOverAfterS] = process.argv.slice(2);
const log = fs.openSync(`${folder}/log`, 'a');
fs.fsyncSync(fs.openSync(folder, 'r'));
const lines = fs.readFileSync(`${folder}/log`, 'utf8').split('\n').slice(0, -1);
const data = new Map(lines.map((line) => line.split(' ')));
const standbys = new Set();
let isPrimary = id === 'n1';

const call = (host, path) =>
  new Promise((resolve) => {
    const request = http.get({ host, port: 8000, path, timeout: 300 }, (reply) => resolve(reply.resume()));
    request.on('error', () => resolve(undefined)).on('timeout', () => request.destroy());
  });

// It takes over without a vote, so a partition causes a split brain.
async function followFirst() {
  const hasReplied = await call(first, '/join');
  if (!hasReplied && id === 'n2' && process.uptime() > Number(takesOverAfterS)) isPrimary = true;
  else setTimeout(followFirst, 1000);
}

function store(key, value) {
  fs.writeSync(log, `${key} ${value}\n`);
  fs.fsyncSync(log);
  data.set(key, value);
}

http
  .createServer(async (request, response) => {
    const [, verb, key, value] = request.url.split('/');
    const reply = (status, text) => response.writeHead(status).end(text);
    if (verb === 'join') standbys.add(request.socket.remoteAddress);
    if (verb === 'copy') store(key, value);
    if (verb === 'join' || verb === 'copy') return reply(200, 'ok');
    if (!isPrimary) return reply(503, 'standby');
    if (verb === 'get') return data.has(key) ? reply(200, data.get(key)) : reply(404, 'no such key');
    store(key, value);
    await Promise.all([...standbys].map((host) => call(host, `/copy/${key}/${value}`)));
    reply(200, 'stored');
  })
  .listen(8000, '0.0.0.0');

if (!isPrimary) setTimeout(followFirst, 1000 * Number(joinsAfterS));
