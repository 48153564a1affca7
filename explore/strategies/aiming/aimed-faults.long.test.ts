import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../cli/testing/ftest.ts';
import { ftestHere } from '../../../cli/testing/here.ts';
import { sampled } from '../../../dev/testing/cases.ts';

const cwd = temporaryFolder();

// n2 speaks just enough of Redis's protocol. n1 calls it through a client that reconnects silently, and forgets a request
// that has timed out.
writeFileSync(
  join(cwd, 'server.mjs'),
  String.raw`import http from 'node:http';
import net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
net.createServer((socket) => {
  let isWatching = false;
  socket.on('error', () => {}).on('data', (data) => {
    for (const [word] of String(data).matchAll(/[A-Z]+/g)) {
      isWatching ||= word === 'WATCH';
      socket.write('+' + (word === 'EXEC' && !isWatching ? 'UNGUARDED' : word) + '\r\n');
    }
  });
}).listen(6379);
let socket, waiter;
const call = (word) => new Promise((resolve, reject) => {
  socket ??= net.connect(6379, 'n2')
    .on('data', (data) => waiter.resolve(String(data).slice(1, -2)))
    .on('error', (error) => { socket = undefined; waiter.reject(error); });
  waiter = { resolve, reject };
  socket.write('*1\r\n$' + word.length + '\r\n' + word + '\r\n');
  setTimeout(reject, 3300);
});
const routes = {
  '/late': () => call('FIRST').catch(() => {}).then(() => call('SECOND')),
  '/guarded': () => call('WATCH').then(() => sleep(100)).then(() => call('EXEC')),
};
http.createServer(async ({ url }, response) => response.end(await routes[url]().catch(() => 'failed'))).listen(80);`,
);
writeFileSync(
  join(cwd, 'ftest.config.mjs'),
  `import assert from 'node:assert/strict';
import { defineConfig, defineScenario, defineTarget } from 'ftest';
const never = (name, pattern) =>
  defineScenario(name, async ({ url }) => assert.doesNotMatch(await (await fetch(url('n1', '/' + name))).text(), pattern));
export default defineConfig({
  targets: [defineTarget({ name: 'app', sizes: [2], clientPorts: [80], peerPorts: [6379], plan: () => ({ command: ['node', 'server.mjs'] }) })],
  workloads: [never('late', /FIRST/), never('guarded', /UNGUARDED/)],
});`,
);

const bugs = [
  ['late', 'packet', /delay n2>n1 by 330\d ms/],
  ['guarded', 'reset', /io:after WATCH/],
];

test.each(sampled(bugs, 1))(
  'a search finds the bug of /%s, and prints a working command before it shrinks',
  async (workload, nemesis, fault) => {
    const options = `--workload ${workload} --nemesis ${nemesis} --runtime sim --seed 1 --workers 1 --for 600 --shrink-for 0.001`;
    const { stdout, stderr, code } = await ftestHere(['explore', 'app', ...options.split(' '), '--no-report'], { cwd });
    expect(code, stderr).toBe(1);
    const [, schedule] = /^ {2}reproduce .* --schedule (\S+)/m.exec(stdout);
    expect(readFileSync(join(cwd, schedule), 'utf8')).toMatch(fault);
    const [, command] = /^violation: .*\n {2}reproduce .*? (app .*)$[\s\S]*^shrinking/m.exec(stderr);
    expect((await ftestHere([...command.split(' '), '--no-report'], { cwd })).code).toBe(1);
  },
);
