import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../../cli/testing/ftest.ts';
import { ftestHere } from '../../../../cli/testing/here.ts';

const cwd = temporaryFolder();

// n1 acknowledges a write before n2, which serves all reads, has received it. It waits only for 100 ms.
mkdirSync(join(cwd, 'node_modules/wait'), { recursive: true });
writeFileSync(
  join(cwd, 'node_modules/wait/index.js'),
  `exports.ms = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
exports.unused = () => {
  throw new Error('unused');
};`,
);
writeFileSync(
  join(cwd, 'server.cjs'),
  `const http = require('node:http');
const wait = require('wait');
let value = 'null';
const send = (path) => new Promise((resolve) => http.get('http://n2' + path, (answer) => answer.on('data', resolve)));
http.createServer(async ({ url }, response) => {
  const [, f, argument] = url.split('/');
  if (f === 'store') value = argument;
  if (f === 'write') await Promise.race([send('/store/' + argument), wait.ms(100)]);
  response.end(f === 'read' ? await send('/load') : value);
}).listen(80);`,
);
writeFileSync(
  join(cwd, 'ftest.config.mjs'),
  `import { defineConfig, defineTarget, HttpClient } from 'ftest';
const register = ({ endpoint }) => {
  const http = new HttpClient(endpoint);
  return {
    close: () => http.close(),
    async invoke({ f, value }, signal) {
      if (f === 'cas') return { type: 'fail', error: 'not-supported' };
      const { json } = await http.send('GET', '/' + f + '/' + value, undefined, signal);
      return { type: 'ok', value: f === 'read' ? json : value };
    },
  };
};
export default defineConfig({ targets: [defineTarget({
  name: 'relay', defaultWorkload: 'register', sizes: [2], clientPorts: [80], peerPorts: [80], clients: { register },
  plan: () => ({ command: ['node', 'server.cjs'] }),
})] });`,
);

async function resultsOf(line) {
  const common = '--runtime sim --nodes 2 --workload register --seed 1 --no-report --json';
  const { stdout, stderr } = await ftestHere(`${line} ${common}`.split(' '), { cwd, oneCore: true });
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

test('a delay at an I/O site holds back the request that triggered it', async () => {
  const runWith = (site) => {
    // The delay ends before the read, so only the write's request can still be held.
    const schedule = `ftest-schedule: 1
faults:
  - at 0.5 s delay n1>n2 by 2 s on io:${site}
  - at 1.2 s restore-packets
ops:
  - at 1 s client 0 write 1 of 0
  - at 1.5 s client 0 read of 0
`;
    writeFileSync(join(cwd, 'faults.yaml'), schedule);
    return resultsOf('relay --schedule faults.yaml --concurrency 2');
  };
  expect((await runWith('GET /never')).checkers.linearizable.valid).toBe(true);
  expect((await runWith('GET /store')).checkers.linearizable.valid).toBe(false);
});

test('--cover adds the lines of a dependency to the coverage of a search', async () => {
  const { unreachedCode } = await resultsOf(
    'explore relay --rounds 1 --workers 1 --time-limit 0.2 --rate 20 --nemesis pause --shrink-for 0.1 --cover wait',
  );
  expect(unreachedCode[0]).toMatchObject({ file: expect.stringMatching(/wait.index\.js$/), ranges: [[3, 3]] });
});
