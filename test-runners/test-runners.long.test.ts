/** Runs the same scenarios from `node:test`, and from a sandbox that is made as Jest makes it. FTEST_JEST can name a real jest.js. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { mentioning } from '../dev/testing/error-with.ts';
import { folderWith } from '../targets/real/databases/testing/target.ts';

const testsFor = (entry: string): string => `const assert = require('node:assert');
const { defineTarget } = require('ftest');
const { scenarioTest } = require('${entry}');
const target = defineTarget({ name: 'app', sizes: [1], clientPorts: [80], plan: () => ({ command: ['node', 'server.cjs'] }) });
const options = { target, runtime: 'sim', seed: 7, runs: 1 };
scenarioTest('waits', options, async ({ url, hold }) => {
  const held = await hold({ text: /^POST/, from: 'scenario' });
  const [startMs, reply] = [Date.now(), fetch(url('n1'), { method: 'POST' })];
  await held.reached;
  held.release();
  await reply;
  await new Promise((resolve) => setTimeout(resolve, 300_000));
  assert.ok(Date.now() - startMs >= 300_000);
});
scenarioTest('forgets', options, async ({ url, inject, eventually }) => {
  await fetch(url('n1'), { method: 'POST' });
  await inject('kill n1');
  const count = await eventually(async () => (await fetch(url('n1'))).text());
  if (count !== '1') throw new Error('the count is ' + count);
});
scenarioTest('has a typo', options, () => absent);
`;

/** Jest's modules have the globals of their own context, with copies of Node's, and a `require` that stays there. */
const sandbox = `const { createContext, compileFunction } = require('node:vm');
const { createRequire, isBuiltin } = require('node:module');
const context = createContext({ fetch, setTimeout, URL, AbortSignal, console, process: { env: {} } });
const test = (name, perform, timeout) => require('node:test')(name, { timeout }, perform);
const expect = { getState: () => ({ assertionCalls: 0 }), setState() {} };
function load(file) {
  const module = { exports: {} };
  const inside = (id) => id === '@jest/globals' ? { test, expect } : isBuiltin(id) ? require(id) : load(createRequire(file).resolve(id));
  const text = require('node:fs').readFileSync(file, 'utf8');
  const evaluate = compileFunction(text, ['module', 'require', '__dirname'], { filename: file, parsingContext: context });
  evaluate(module, inside, require('node:path').dirname(file));
  return module.exports;
}
load(require.resolve('./jest.test.js'));
`;

const { FTEST_JEST } = process.env;

test.each([
  ['node:test', ['--test-reporter=spec', 'node.cjs']],
  ['Jest', FTEST_JEST === undefined ? ['--test-reporter=spec', 'sandbox.cjs'] : [FTEST_JEST, '--verbose']],
])('scenarios work from %s', (_, args) => {
  const cwd = folderWith({
    'package.json': '{ "jest": { "transform": {} } }',
    'server.cjs': `let count = 0; require('http').createServer(({ method }, reply) => reply.end(String(method === 'POST' ? ++count : count))).listen(80);`,
    'node.cjs': testsFor('ftest/node-test'),
    'jest.test.js': testsFor('ftest/jest'),
    'sandbox.cjs': sandbox,
  });
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(join(import.meta.dirname, '..'), join(cwd, 'node_modules/ftest'));
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  expect(stdout + stderr).toMatch(/[✔✓] waits/);
  expect(stdout + stderr).toEqual(
    mentioning('the count is 0', 'js:19', 'this test with seed: 7', 'The test has an error'),
  );
  expect(status).toBe(1);
});
