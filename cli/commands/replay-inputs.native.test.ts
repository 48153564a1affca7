import { readFileSync, rmSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { hasSupervisor } from '../../runtime/sim/linux/testing/machines.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { ftestHere } from '../testing/here.ts';

const server = `const fs = require('node:fs');
fs.mkdirSync('uploads');
const { ino } = fs.statSync('uploads');
const folders = ['.', 'assets'].map((path) => [fs.readdirSync(path), fs.statSync(path).nlink, fs.statSync(path).size]);
const found = ['store', '.env'].map((path) => fs.statSync(path, { throwIfNoEntry: false }));
console.log(JSON.stringify([folders, found, ino, fs.readFileSync('assets/page', 'utf8')]));
require('node:net').createServer().listen(80);`;

const configFor = (fields) => `import { defineConfig, defineScenario, defineTarget } from 'ftest';
const plan = () => (${JSON.stringify({ command: ['node', 'server.cjs'], ...fields })});
const app = defineTarget({ name: 'app', sizes: [1], clientPorts: [80], plan });
export default defineConfig({ targets: [app], workloads: [defineScenario('starts', async () => {})] });`;

describe.each([
  ['a Node.js program', {}, true],
  ['a native program', { simulator: 'native' }, hasSupervisor],
])('%s', (_, fields, isSupported) => {
  test.runIf(isSupported)('does not see the store, and replay names its changed inputs', async () => {
    const cwd = folderWith({ 'server.cjs': server, 'ftest.config.mjs': configFor(fields), 'assets/page': 'old' });
    const logWith = async (store) => {
      await ftestHere(['app', '--runtime', 'sim', '--seed', '1', '--no-report', '--store', store], {
        cwd,
        oneCore: true,
      });
      return readFileSync(`${cwd}/${store}/latest/nodes/n1.log`, 'utf8');
    };
    const log = await logWith('store');
    expect(log).toContain('["assets","ftest.config.mjs","server.cjs","uploads"]');
    expect(await logWith('assets/runs')).toBe(log);

    folderWith({ 'assets/page': 'new', '.env': '' }, cwd);
    const { stdout, stderr } = await ftestHere(['replay', 'store/latest', '--json'], { cwd, oneCore: true });
    const changes = JSON.parse(stdout).changedInputs.map(({ path, change }) => `${path} ${change}`);
    expect(changes.sort()).toEqual(['. listing', '.env added', 'assets/page content']);
    expect(stderr).toContain('since the run was stored, the listing of the working folder has changed');

    rmSync(`${cwd}/store/latest/inputs.json`);
    const old = await ftestHere(['replay', 'store/latest', '--json'], { cwd, oneCore: true });
    expect(JSON.parse(old.stdout)).not.toHaveProperty('changedInputs');
  });
});

test('a replay that differs in another working folder names both folders', async () => {
  const files = {
    'server.cjs': `require('node:http').createServer((_, reply) => setTimeout(() => reply.end(), process.cwd().length)).listen(80);`,
    'ftest.config.mjs': configFor({}).replace(
      'async () => {}',
      "async ({ url }) => void (await fetch(url('app', '/')))",
    ),
  };
  const first = folderWith(files);
  const second = folderWith(files, `${first}/longer`);
  await ftestHere(['app', '--runtime', 'sim', '--seed', '1', '--no-report'], { cwd: first, oneCore: true });
  const replayIn = (cwd) => ftestHere(['replay', `${first}/store/latest`], { cwd, oneCore: true });
  expect((await replayIn(first)).stdout).toMatch(/^identical/);
  expect((await replayIn(second)).stdout).toContain(`recorded in ${first}, replayed in ${second}`);
});
