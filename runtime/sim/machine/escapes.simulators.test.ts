import { mkdirSync, stat, writeFileSync } from 'node:fs';
import { access, mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { errorWith } from '../../../dev/testing/error-with.ts';
import { useCluster } from '../nodejs/testing/cluster.ts';

const { inCluster, folder } = useCluster();
writeFileSync(join(folder, 'addon.node'), '');

function install(name: string, manifest: object, code: string): void {
  const root = join(folder, 'node_modules', name);
  mkdirSync(root, { recursive: true });
  writeFileSync(join(root, 'package.json'), JSON.stringify({ name, ...manifest }));
  writeFileSync(join(root, 'index.js'), code);
  writeFileSync(join(root, 'addon.node'), '');
}

install('fast', {}, `require('./addon.node')`);
install(
  'codec',
  { optionalDependencies: { fast: '1' } },
  `try { require('fast') } catch (e) { exports.code = e.code }`,
);
install('binary', { main: 'addon.node' }, '');
install('hash', { optionalDependencies: { binary: '1' } }, `require('binary')`);
install('image-x64', { cpu: ['x64'] }, `require('./addon.node')`);
install('image', { optionalDependencies: { 'image-x64': '1' } }, `try { require('image-x64') } catch {}`);

/** The outside hosts are reserved for documentation (RFC 2606 and RFC 5737). */
const escapes = [
  ['addon.node', `require('./addon.node')`],
  ['addon.node', `require('fast')`],
  ['addon.node', `require('hash')`],
  ['addon.node', `require('image')`],
  ['process.dlopen', `process.dlopen(module, __dirname + '/addon.node')`],
  ['child_process.execSync', `require('child_process').execSync('true')`],
  ['child_process.spawn', `(await import('node:child_process')).spawn('true')`],
  ['child_process.exec', `await require('util').promisify(require('child_process').exec)('true')`],
  ['worker_threads.Worker', `new (require('worker_threads').Worker)('', { eval: true })`],
  ['cluster.fork', `require('cluster').fork()`],
  ['Atomics.waitAsync', 'Atomics.waitAsync(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1)'],
  ['Atomics.wait', 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)'],
  ['MESSAGEPORT', 'const stream = new ReadableStream(); structuredClone(stream, { transfer: [stream] })'],
  ['fs.openAsBlob', `require('fs').openAsBlob('.')`],
  ['fs.openAsBlob', `require('module')._load('fs').openAsBlob('.')`],
  ['inspector.Session', `new (require('inspector/promises').Session)()`],
  ['process.binding', `process.binding('fs')`],
  ['process.setuid', 'process.setuid(process.getuid() + 1)'],
  ['process.setegid', `process.setegid('nogroup')`],
  ['process.setgroups', 'process.setgroups([])'],
  ['process.initgroups', `process.initgroups('nobody', 1)`],
  ['process.report.writeReport', 'process.report.writeReport()'],
  ['v8.writeHeapSnapshot', `require('v8').writeHeapSnapshot()`],
  ['v8.promiseHooks.onInit', `require('v8').promiseHooks.onInit(() => {})`],
  ['crypto.setFips', `require('crypto').setFips(false)`],
  ['crypto.fips', `require('crypto').fips = true`],
  ['tls.DEFAULT_MIN_VERSION', `require('tls').DEFAULT_MIN_VERSION = 'TLSv1.3'`],
  ['TCP', `require('net')._createServerHandle('127.0.0.1', 0, 4)`],
  ['example.com', `await require('dns/promises').resolve4('example.com')`],
  ...['example.com', '192.0.2.1'].flatMap((host) => [
    [host, `require('net').connect(80, '${host}').on('error', () => {})`],
    [host, `require('tls').connect(443, '${host}').on('error', () => {})`],
    [host, `require('dgram').createSocket('udp4').send('', 53, '${host}', () => {})`],
    [host, `require('http2').connect('http://${host}').on('error', () => {})`],
    [host, `await fetch('http://${host}')`],
  ]),
];

test.for(escapes)('%s ends the run, although the program catches the error: %s', async ([name, code]) => {
  const main = `async () => { process.on('uncaughtException', () => {});\n\ntry { ${code} } catch {} }`;
  await expect(inCluster(({ n1 }) => n1.run(main))).rejects.toEqual(errorWith('unsupported', 'n1', name, '.cjs:3'));
});

test('a custom lookup cannot lead outside, even with its second address', async () => {
  function connect() {
    const addresses = ['10.0.0.2', '192.0.2.1'].map((address) => ({ address, family: 4 }));
    require('node:net').connect({ host: 'a.test', port: 80, lookup: (_, __, done) => done(null, addresses) });
  }
  await expect(inCluster(({ n1 }) => n1.run(connect))).rejects.toEqual(errorWith('unsupported', '192.0.2.1'));
});

test('client code reads the real disk in no time, but cannot wait for a write', async () => {
  const read = async () => {
    const startMs = performance.now();
    const errors = [await access(join(folder, 'absent')).catch(({ code }) => code)];
    errors.push(await new Promise((resolve) => stat(folder, resolve)));
    return { names: await readdir(folder), errors, tookMs: performance.now() - startMs };
  };
  const result = {};
  await inCluster(async () => Object.assign(result, await read()));
  expect(result).toEqual({ names: expect.arrayContaining(['addon.node']), errors: ['ENOENT', null], tookMs: 0 });
  await expect(inCluster(() => mkdir(join(folder, 'new')))).rejects.toEqual(
    errorWith('unsupported', 'fs.promises.mkdir'),
  );
});

test('a package falls back to JavaScript if the addon is an optional dependency', async () => {
  const { n1 } = await inCluster(({ n1 }) => n1.run(`() => console.log(require('codec').code)`));
  expect(n1.lines).toEqual(['ERR_DLOPEN_FAILED']);
});

test('loading such a module is not an escape', async () => {
  const load = () => console.log(['child_process', 'cluster', 'worker_threads', 'inspector'].map(require).length);
  expect((await inCluster(({ n1 }) => n1.run(load))).n1.lines).toEqual(['4']);
});
