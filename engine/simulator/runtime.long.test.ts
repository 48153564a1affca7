/** Runs an ordinary Node.js service in the simulator through the commands that depend on determinism. */
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ftest, temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';
import { mentioning } from '../../dev/testing/error-with.ts';

const scratch = temporaryFolder();

const server = `import { open, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
const { BUG, PORT } = process.env;
const log = await open('/data/log', 'a');
const counts: Record<string, number> = new Proxy({}, { get: (own, key) => own[key] ?? 0 });
for (const [, key, amount] of (await readFile('/data/log', 'utf8')).matchAll(/(.+):(.+)/g)) counts[key] += +amount;
await log.sync();
async function add(key: string, amount: number) {
  const before = counts[key];
  await log.write(key + ':' + amount + '\\n');
  if (BUG !== 'no-fsync') await log.sync();
  counts[key] = (BUG === 'race' ? before : counts[key]) + amount;
}
const others = {
  escape: () => process.getBuiltinModule('net').connect(80, '192.0.2.1'),
  leak: (key) => (counts[key] = Math.random.calls = (Math.random.calls ?? 0) + 1),
  loop() {
    while (true);
  },
  crash() {
    throw new TypeError('broken');
  },
};
createServer(async ({ url }, response) => {
  const [, key, amount] = url.split('/');
  if (amount !== 'null') await add(key, Number(amount));
  others[BUG]?.(key);
  response.end(String(counts[key]));
}).listen(PORT, BUG === 'loopback' ? '127.0.0.1' : undefined);
if (BUG === 'database') fetch('http://localhost:5432').catch(() => {});
`;

const target = `defineTarget({
  name: 'tally',
  defaultWorkload: 'counter',
  sizes: [1],
  clientPorts: [80],
  options: [{ name: 'bug', values: ['none', 'race', 'no-fsync', 'escape', 'leak', 'loop', 'crash', 'loopback', 'database'], summary: '' }],
  plan: ({ options }) => ({
    command: ['node', 'server.mts'],
    environment: { PORT: '80', BUG: options.bug },
    volumes: ['/data'],
  }),
  clients: {
    counter({ endpoint }) {
      const http = new HttpClient(endpoint);
      return {
        invoke: async ({ key, value }, signal) => ({
          type: 'ok',
          value: (await http.send('POST', '/' + key + '/' + value, undefined, signal)).json,
        }),
        close: () => http.close(),
      };
    },
  },
})`;

const shared = join(scratch, 'project');
mkdirSync(shared);
writeFileSync(join(shared, 'server.mts'), server);
const imports = "import { defineConfig, defineTarget, HttpClient } from 'ftest';";
writeFileSync(join(shared, 'ftest.config.js'), `${imports}\nexport default defineConfig({ targets: [${target}] });`);

async function json(line, run = ftestHere) {
  const { stdout, stderr } = await run([...line.split(' '), '--json'], { cwd: shared, oneCore: true });
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

const short = 'tally --runtime sim --rate 1000 --time-limit 0.005 --seed 1';

test('a race is found, drawn, replayed in another process, and shrunk', async () => {
  const found = await json(`${short} --target-option bug=race`);
  expect(found).toMatchObject({ valid: false, code: { node: process.versions.node, files: 2 } });
  expect(found.checkers.determinism).toBeUndefined();
  expect(found.reproduce).toContain('--runtime sim');
  expect(JSON.parse(readFileSync(join(shared, found.store, 'messages.json'), 'utf8')).types).toContain('HTTP 200');
  expect(await json(`replay ${found.store}`, ftest)).toMatchObject({ identical: true });

  const { shrunk, schedule } = await json(`shrink ${found.store} --for 600 --no-report`);
  expect(shrunk.stats.invoke).toBeLessThan(found.stats.invoke);
  expect(await json(`replay ${schedule}`)).toMatchObject({ valid: false, findings: [{ runs: 1 }] });
});

test('replay says when the files have changed', async () => {
  const { store } = await json(`${short} --no-report`);
  appendFileSync(join(shared, 'server.mts'), '// A comment.\n');
  const { stdout } = await ftestHere(['replay', store], { cwd: shared });
  expect(stdout).toEqual(mentioning('identical', 'files differ'));
});

test('a missing fsync survives kills, but not a power failure', async () => {
  const line = 'tally --runtime sim --rate 20 --time-limit 2 --seed 1 --no-report --nemesis';
  expect(await json(`${line} kill --target-option bug=no-fsync`)).toMatchObject({ valid: true });
  expect(await json(`${line} lose-unfsynced --target-option bug=no-fsync`)).toMatchObject({ valid: false });
  expect(await json(`${line} lose-unfsynced`)).toMatchObject({ valid: true });
});

test('explore reports the lines that no run reached', async () => {
  const { valid, unreachedCode } = await json(
    'explore tally --rounds 1 --seed 1 --workers 1 --time-limit 0.2 --rate 20 --nemesis kill',
  );
  expect(valid).toBe(true);
  expect(unreachedCode).toMatchObject([
    {
      file: expect.stringMatching(/server\.mts$/),
      ranges: [[17, 21]],
    },
  ]);
});

test('a crash is a violation whose log has the line of the source, and none of the simulator', async () => {
  const { checkers } = await json(`${short} --target-option bug=crash --no-report`);
  const { log } = checkers.nodes.exits[0];
  expect(log.slice(0, 2)).toEqual(['TypeError: broken', expect.stringContaining('server.mts:21:')]);
  expect(log.join()).not.toContain('/dist/');
});

test.each([short, 'explore tally --workers 1'])('an escape ends ftest %s', async (line) => {
  const ended = await ftestHere([...line.split(' '), '--target-option', 'bug=escape'], { cwd: shared });
  expect(ended).toMatchObject({
    code: 254,
    errorCode: 'unsupported',
    stderr: mentioning('192.0.2.1', 'server.mts:15', '--runtime process'),
  });
});

test('a server on the wrong address is told where clients connect', async () => {
  const ended = await ftestHere([...short.split(' '), '--target-option', 'bug=loopback'], { cwd: shared });
  expect(ended).toMatchObject({ code: 254, stderr: mentioning('127.0.0.1:80', '10.0.0.1:80') });
});

test('a missing database is the only warning of a short run', async () => {
  const { warnings } = await json(`${short} --target-option bug=database --no-report`);
  expect(warnings).toEqual([mentioning('localhost:5432')]);
});

test('a silent leak is reported with the first difference', async () => {
  const { checkers } = await json(`${short} --target-option bug=leak --no-report`);
  expect(checkers.determinism).toMatchObject({ valid: 'unknown', reason: mentioning('differ at line') });
});

test('an unknown newer release of Node runs with a warning, unless a start-up check fails', async () => {
  const runAfter = (name, code) => {
    const preload = join(scratch, name);
    writeFileSync(preload, `Object.defineProperty(process.versions, 'node', { value: '99.0.0' }); ${code}`);
    const environment = { NODE_OPTIONS: `--require ${preload}` };
    return ftest([...short.split(' '), '--no-report'], { cwd: shared, environment, oneCore: true });
  };
  expect(await runAfter('same.cjs', '')).toMatchObject({ code: 0, stdout: mentioning('Node 99.0.0') });
  expect(await runAfter('changed.cjs', `delete require('os').loadavg`)).toMatchObject({
    code: 254,
    stderr: mentioning('Node 99.0.0', 'loadavg'),
  });
});

test('the watchdog ends an endless loop', async () => {
  const args = [...short.split(' '), '--target-option', 'bug=loop'];
  const { code, stderr } = await ftest(args, { cwd: shared, environment: { FTEST_STEP_LIMIT: '2' } });
  expect({ code, stderr }).toEqual({ code: 254, stderr: mentioning('without returning to the event loop') });
});

test('a target with an image is accepted, and the simulator looks for the image', async () => {
  const ended = await ftestHere('cockroachdb --runtime sim --image ./missing.tar'.split(' '), { cwd: shared });
  expect(ended).toMatchObject({ code: 254, stderr: mentioning('cannot load the image', 'missing.tar') });
});

test('the nemesis any-order is refused', async () => {
  const ended = await ftestHere(`${short} --nemesis any-order`.split(' '), { cwd: shared });
  expect(ended).toMatchObject({ code: 254, errorCode: 'unsupported', stderr: mentioning('state machines') });
});
