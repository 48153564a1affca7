import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { useCluster } from '../testing/cluster.ts';

const { inCluster, folder } = useCluster();

function list() {
  const fs = require('node:fs');
  console.log(
    JSON.stringify(Object.fromEntries(fs.readdirSync('.').map((name) => [name, fs.readFileSync(name, 'latin1')]))),
  );
}

/** Runs steps such as `write a text`, and logs the code of each error. */
async function perform(steps) {
  const fs = require('node:fs/promises');
  const actions = { write: fs.appendFile, rename: fs.rename, sync: async (path) => (await fs.open(path)).sync() };
  for (const [name, ...args] of steps.map((step) => step.split(' '))) {
    await actions[name](...args).catch(({ code }) => console.log(code));
  }
}

/** Returns the logged errors and the files that remain. */
async function after(scenario, seed = 1) {
  const { n1 } = await inCluster(({ n1 }) => scenario(n1).then(() => n1.run(list)), seed);
  return { files: JSON.parse(n1.lines.pop()), errors: n1.lines };
}

test.for([
  [['write a 1'], {}],
  [['write a 1', 'sync .'], { a: '' }],
  [['write a 1', 'sync a', 'write a 2'], { a: '1' }],
  [['write a 1', 'sync a', 'rename a b'], { a: '1' }],
  [['write a 1', 'sync a', 'rename a b', 'sync .'], { b: '1' }],
])('a power loss after %j leaves %j', async ([steps, files]) => {
  expect(await after((node) => node.run(perform, steps).then(() => node.losePower()))).toEqual({ files, errors: [] });
});

test('unsynced data survives the end of a process', async () => {
  expect((await after((node) => node.run(perform, ['write a 1']))).files).toEqual({ a: '1' });
});

test('a torn write ends the process, and may keep a part of the data', async () => {
  const lengths = new Set();
  for (let seed = 1; seed <= 8; seed++) {
    let code = 0;
    const { files } = await after(async (node) => {
      await node.disk.inject({ f: 'torn-write' });
      code = await node.run(perform, [`write a ${'x'.repeat(10_000)}`, 'sync a', 'write b 1', 'sync b']);
    }, seed);
    expect([code, files.b]).toEqual([137, undefined]);
    lengths.add(files.a?.length);
  }
  expect([...lengths]).toEqual(expect.arrayContaining([undefined, 5120]));
});

test.for([
  [{ f: 'eio', percent: 100 }, ['EIO']],
  [{ f: 'enospc' }, ['ENOSPC', 'ENOENT']],
])('%j fails calls until the disk is restored', async ([fault, errors]) => {
  const seen = await after(async (node) => {
    await node.disk.inject(fault);
    await node.run(perform, ['write a 1', 'sync a']);
    await node.disk.inject({ f: 'restore-disks' });
    await node.run(perform, ['write b 2', 'sync b']);
    await node.losePower();
  });
  expect(seen).toMatchObject({ errors, files: { b: '2' } });
  expect(seen.files.a).not.toBe('1');
});

test('a slow disk blocks a process that syncs synchronously', async () => {
  function measure() {
    const start = Date.now();
    require('node:fs').writeFileSync('a', '1', { flush: true });
    console.log(Math.floor((Date.now() - start) / 100));
  }
  const { n1 } = await inCluster(async ({ n1 }) => {
    for (const fault of [{ f: 'slow-disk', factor: 500 }, { f: 'restore-disks' }]) {
      await n1.disk.inject(fault);
      await n1.run(measure);
    }
  });
  expect(n1.lines).toEqual(['5', '0']);
});

test.for([
  [{ f: 'truncate', dropBytes: 2 }, 'ab'],
  [{ f: 'bitflip', probability: 1 }, expect.stringMatching(/^(?!abcd)[\s\S]{4}$/)],
])('%j damages a file', async ([fault, a]) => {
  const damage = (node) => node.run(perform, ['write a abcd']).then(() => node.disk.damage({ ...fault, seed: 1 }));
  expect((await after(damage)).files).toEqual({ a });
});

test('a real file can be read, but changes reach neither it nor another node', async () => {
  const path = join(folder, 'asset');
  writeFileSync(path, 'real');
  function change(path) {
    const fs = require('node:fs');
    console.log(fs.readFileSync(path, 'utf8'));
    fs.renameSync(path, `${path}-moved`);
    fs.createWriteStream(path).end('changed');
  }
  const { n1, n2 } = await inCluster(async ({ n1, n2 }) => {
    for (const node of [n1, n1, n2]) await node.run(change, path);
  });
  expect([n1.lines, n2.lines]).toEqual([['real', 'changed'], ['real']]);
  expect(readFileSync(path, 'utf8')).toBe('real');
  expect(readdirSync(folder)).not.toContain('asset-moved');
});
