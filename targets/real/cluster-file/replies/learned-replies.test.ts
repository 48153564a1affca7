/** Sets up small HTTP clusters in this process, and checks what their clients make of later replies. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { errorWith } from '../../../../dev/testing/error-with.ts';
import { clientsOf } from '../clients.ts';
import { Source } from '../source.ts';

/** `replyOf` gets the usual reply, and may return another. All nodes share their data. */
async function clusterWith(replyOf, settings = {}) {
  const data = new Map();
  const state = { isSetUp: false };
  const endpoints = [];
  for (const node of ['n1', 'n2']) {
    const server = createServer(async (request, response) => {
      const isWrite = request.method === 'PUT';
      if (isWrite) data.set(request.url, await text(request));
      const usual = isWrite ? [200, 'OK'] : data.has(request.url) ? [200, data.get(request.url)] : [404, 'no such key'];
      const [status, body] = replyOf({ node, isWrite, usual, ...state }) ?? usual;
      response.writeHead(status).end(body);
    }).listen(0, '127.0.0.1');
    onTestFinished(() => server.close().closeAllConnections());
    await once(server, 'listening');
    const { port } = server.address();
    endpoints.push({ node, host: '127.0.0.1', ports: { 80: port }, address: `127.0.0.1:${port}` });
  }
  const all = { client: 'http 80', write: 'PUT /{key} {value}', read: 'GET /{key}', ...settings };
  const { setUp, clients } = clientsOf(all, new Source());
  await setUp(endpoints, {});
  state.isSetUp = true;
  const client = clients.register({ endpoint: endpoints[1] });
  onTestFinished(() => client.close());
  const invoke = (op) => client.invoke({ key: 1, ...op }, new AbortController().signal);
  return { write: () => invoke({ f: 'write', value: 7 }), read: () => invoke({ f: 'read', value: null }) };
}

test("a node's own reply for a missing key is learned", async () => {
  const { read } = await clusterWith(({ node, usual }) => (usual[0] === 404 ? [404, `${node} lacks it`] : usual));
  expect(await read()).toMatchObject({ type: 'ok', value: null });
});

test.each([
  [{}, 'info'],
  [{ ok: 'stored' }, 'ok'],
])('HTTP 202 is an acknowledgment only if it is declared: %j', async (settings, type) => {
  const replyOf = ({ node, isWrite }) => (isWrite ? [node === 'n1' ? 200 : 202, 'stored'] : undefined);
  expect((await (await clusterWith(replyOf, settings)).write()).type).toBe(type);
});

test.each([
  ['null', 'ok'],
  ['{}', 'info'],
  ['[]', 'info'],
  ['""', 'info'],
])('after acknowledgments with a null error, the error %s gives %s', async (error, type) => {
  const replyOf = ({ isWrite, isSetUp }) => (isWrite ? [200, `{"error":${isSetUp ? error : null}}`] : undefined);
  expect((await (await clusterWith(replyOf)).write()).type).toBe(type);
});

test.each([
  ['the start of a value', '11000', {}, { type: 'ok', value: '11000' }],
  ['nothing', '', {}, { type: 'fail', value: null, error: 'unexpected reply: HTTP 200' }],
  ['a word', 'BUSY', {}, { type: 'fail', value: 'BUSY', error: 'unexpected reply: HTTP 200: BUSY' }],
  [
    'a declared refusal',
    'stale 110000007',
    { refusal: 'stale' },
    { type: 'fail', error: 'refused: HTTP 200: stale 110000007' },
  ],
])('a successful read with %s', async (_, body, settings, outcome) => {
  const { write, read } = await clusterWith(
    ({ isWrite, isSetUp }) => (isSetUp && !isWrite ? [200, body] : undefined),
    settings,
  );
  await write();
  expect(await read()).toEqual({ ...outcome, exchanges: expect.any(Array) });
});

test('a command that is the same for every node is refused', async () => {
  await expect(clusterWith(() => {}, { read: '$ ./kvctl get {key}' })).rejects.toEqual(
    errorWith('invalid-definition', '{ip}:{port}'),
  );
});

test.each([
  ['', 'unexpected reply: HTTP 200: {"value":"","error":""}'],
  ['not the leader', 'HTTP 200: {"value":"","error":"not the leader"}'],
])('an empty value with the error "%s" is unexpected unless that explains it', async (error, expected) => {
  const replyOf = ({ isWrite, isSetUp, usual: [status, value] }) =>
    isWrite || status === 404
      ? undefined
      : [200, JSON.stringify(isSetUp ? { value: '', error } : { value, error: '' })];
  const { write, read } = await clusterWith(replyOf);
  await write();
  expect(await read()).toMatchObject({ type: 'fail', error: expected });
});
