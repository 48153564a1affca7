import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';

const cwd = temporaryFolder();

// The server logs each request, and reports its new role 3 ms after it has logged it.
writeFileSync(
  join(cwd, 'server.mjs'),
  `import http from 'node:http';
let [role, requests] = ['follower', 0];
setTimeout(() => {
  console.log('elected');
  setTimeout(() => (role = 'leader'), 3);
}, 2250);
http.createServer(({ url }, response) => {
  if (url === '/status') console.log('request', ++requests);
  response.end(url === '/status' ? role : String(Math.random()));
}).listen(process.env.PORT);`,
);
writeFileSync(
  join(cwd, 'ftest.config.mjs'),
  `import { defineConfig, defineTarget } from 'ftest';
const get = async ({ address }, path, signal) => (await fetch('http://' + address + path, { signal })).text();
const client = ({ endpoint }) => ({
  close() {},
  invoke: async (_, signal) => ({ type: 'ok', value: await get(endpoint, '/', signal) }),
});
export default defineConfig({ targets: [defineTarget({
  name: 'roles', defaultWorkload: 'unique-ids', sizes: [1], clientPorts: [80], clients: { 'unique-ids': client },
  status: async (endpoint, signal) => ({ role: await get(endpoint, '/status', signal), term: 0, primary: false }),
  plan: ({ ports }) => ({ command: ['node', 'server.mjs'], environment: { PORT: String(ports[80]) } }),
})] });`,
);
writeFileSync(
  join(cwd, 'faults.yaml'),
  'ftest-schedule: 1\nfaults:\n  - at 1 s pause triggered on status:leader\n  - at 3.5 s resume n1\n',
);

test('a fault follows a logged change of role within milliseconds, without constant polling', async () => {
  const load = ['--time-limit', '4', '--rate', '2', '--concurrency', '1', '--seed', '1', '--no-report'];
  const { stderr, code } = await ftestHere(['roles', '--runtime', 'sim', '--schedule', 'faults.yaml', ...load], {
    cwd,
  });
  expect(code, stderr).toBe(0);
  const linesOf = (file) =>
    readFileSync(join(cwd, 'store/latest', file), 'utf8')
      .trim()
      .split('\n');
  const log = linesOf('nodes/n1.log');
  const electedMs = 1000 * Number.parseFloat(log.find((line) => line.includes('elected')));
  const pause = linesOf('history.jsonl')
    .map((line) => JSON.parse(line))
    .find(({ f }) => f === 'pause');
  expect(pause.time / 1e6 - electedMs).toBeGreaterThan(3);
  expect(pause.time / 1e6 - electedMs).toBeLessThan(12);
  expect(log.length).toBeLessThan(100);
});
