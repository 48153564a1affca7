/** Tests what the commands print and store for a scenario that fails. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';
import { defineScenario, defineTarget } from '../../index.ts';
import { describeFailure } from '../../test-runners/fault-test.ts';
import { protocolVocabulary } from '../testing/sample-application.ts';

const cwd = temporaryFolder();

// Each node answers like Redis, and sends the other two commands for each request.
writeFileSync(
  join(cwd, 'server.cjs'),
  `const net = require('node:net');
  net.createServer((socket) => socket.on('data', () => socket.end('+OK\\r\\n'))).listen(6379);
  const command = () => new Promise((done) => net.connect(6379, process.env.PEER).on('data', done).write('*2\\r\\n$3\\r\\nGET\\r\\n$1\\r\\na\\r\\n'));
  require('node:http').createServer((_, response) => command().then(command).then(() => response.end('{"stock":3}'))).listen(80);`,
);
writeFileSync(
  join(cwd, 'ftest.config.mjs'),
  `import assert from 'node:assert/strict';
  import { defineConfig, defineScenario, defineTarget } from 'ftest';
  const plan = ({ id }) => ({ command: ['node', ${JSON.stringify(join(cwd, 'server.cjs'))}], environment: { PEER: id === 'n1' ? 'n2' : 'n1' } });
  const stock = defineScenario('stock', async ({ url, prepare }) => {
    const get = async () => (await fetch(url('app', '/stock'))).json();
    await prepare(get);
    const apiToken = 'swordfish-99';
    await get();
    assert.deepEqual(await get(), { stock: 4 });
  });
  const shop = defineTarget({ name: 'shop', defaultWorkload: 'stock', clientPorts: [80], plan });
  export default defineConfig({ targets: [shop], workloads: [stock] });`,
);

const ftest = (command) => ftestHere(command.split(' '), { cwd, oneCore: true });
const latest = (name) => join(cwd, 'store/latest', name);
const report = () => /<body>.*<\/main>/s.exec(readFileSync(latest('index.html'), 'utf8'))[0];
const shop = 'shop --runtime sim --nodes 2 --seed 1';

test.for([
  [shop, 2],
  ['shrink store/latest --no-source', 2],
  [`${shop} --runs 3 --keep-going --no-source`, 6],
  [`explore ${shop} --workers 1 --nemesis none`, 2],
])('%s prints the failure once, with its diff, its counts, and one command', async ([command, requests]) => {
  const { code, stdout, stderr } = await ftest(command);
  expect(code, stdout + stderr).toBe(1);
  expect((stdout + stderr).match(/.*stock: 4.*/g)).toEqual(['    -   stock: 4']);
  expect(stdout).toContain(`${requests} requests, ${2 * requests} statements, and no faults`);
  expect(stdout.match(/ shop --/g)).toHaveLength(1);
  expect(stdout + stderr + report().replace(/<details><summary>Source.*?<.details>/s, '')).not.toMatch(
    protocolVocabulary,
  );
  const hasSource = !command.includes('--no-source');
  expect([existsSync(latest('excerpts.json')), report().includes('apiToken')]).toEqual([hasSource, hasSource]);
  expect(report()).not.toContain('swordfish');
});

test('a stored run can be checked, and reported with or without its source code', async () => {
  await ftest(shop);
  const { stdout } = await ftest('check store/latest');
  expect(stdout.match(/Scenario failed/g)).toHaveLength(1);
  expect(stdout).not.toMatch(protocolVocabulary);
  await ftest('report store/latest --no-source');
  expect(report()).not.toContain('apiToken');
  await ftest('report store/latest');
  expect(report()).toContain('apiToken');
});

test('scenarioTest fails with one message and the seed that repeats it', async () => {
  const plan = () => ({ command: ['node', join(cwd, 'server.cjs')] });
  const target = defineTarget({ name: 'shop', clientPorts: [80], plan });
  const workload = defineScenario('scenario', () => expect([3]).toEqual([4]));
  const options = { target, workload, runtime: 'sim', nodes: 1, seed: 7, store: join(cwd, 'store'), source: false };
  const message = await describeFailure(options, 60_000);
  expect(message.match(/^ +- +4$/gm), message).toHaveLength(1);
  expect(message.match(/reproduce .*/g)).toEqual(['reproduce this test with seed: 7']);
  expect(message).not.toMatch(protocolVocabulary);
});
