// A service with one route for each way in which a request can end.
const routes = {
  ok: (response) => response.end('{"items":[1]}'),
  broken: (response) => response.writeHead(503).end('unavailable'),
  graphql: (response) => response.end('{"errors":[{"message":"down"}],"data":null}'),
  hang() {},
  slow: (response) => setTimeout(() => response.end('{}'), 40_000),
  reset: (response) => response.socket.resetAndDestroy(),
  cut: (response) => response.writeHead(200, { 'content-length': 9 }).write('{', () => response.socket.end()),
  flaky: (response) => response.end(Math.random() < 0.5 ? '{"items":[1]}' : '{}'),
  forward: (response) => fetch(`${process.env.STORE}/claim`).then(() => response.end()),
  time: (response) => response.end(String(Date.now())),
  exit: () => process.exit(3),
  // Succeeds only once, like the creation of a table.
  claim: (response) => response.end(String(claims++)),
};
let claims = 0;

async function start({ PORT, STORE, ON_CONFLICT }) {
  if (ON_CONFLICT === 'always') throw new Error('a variable is missing');
  if (ON_CONFLICT && Number(await (await retried(`${STORE}/claim`)).toArray()) > 0) {
    if (ON_CONFLICT === 'hang') return setInterval(() => {}, 10_000);
    const details = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`field${i}`, [i]]));
    throw Object.assign(new Error('the table exists'), details);
  }
  require('node:http')
    .createServer(({ url }, response) => (routes[url.slice(1)] ?? (() => response.writeHead(404).end('{}')))(response))
    .listen(PORT);
}

// The first `fetch` of Node 20 may never settle if a proxy closes its connection at once.
const retried = (url) =>
  new Promise((resolve) => {
    require('node:http')
      .get(url, resolve)
      .on('error', () => setTimeout(() => resolve(retried(url)), 50));
  });

void start(process.env);
