import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../cli/testing/ftest.ts';
import { ftestHere } from '../../../cli/testing/here.ts';

const cwd = temporaryFolder();

// A set in a journal. Its vacuum has twelve steps, and a restart after the ninth or the tenth discards the journal.
// A node also reports whether it has had a write since its last restart, and counts its starts modulo 3.
writeFileSync(
  join(cwd, 'server.cjs'),
  `const fs = require('node:fs');
const pathOf = (name) => process.env.DATA + '/' + name;
const read = (name) => (fs.existsSync(pathOf(name)) ? fs.readFileSync(pathOf(name), 'utf8') : '');
const items = ['9', 'a'].includes(read('steps').at(-1)) ? [] : read('journal').split(',').filter(Boolean).map(Number);
if (items.length === 0) fs.writeFileSync(pathOf('journal'), '');
let isBehind = fs.existsSync(pathOf('steps'));
fs.appendFileSync(pathOf('starts'), '.');
const [journal, steps] = ['journal', 'steps'].map((name) => fs.openSync(pathOf(name), 'a'));
require('node:http').createServer(({ url }, response) => {
  if (url === '/started') return response.end(String(read('starts').length % 3));
  if (url === '/behind') return response.end(String(isBehind));
  if (url === '/vacuum') for (const step of '123456789abc') fs.writeSync(steps, step);
  else if (url !== '/') {
    fs.writeSync(journal, url.slice(1) + ',');
    items.push(Number(url.slice(1)));
    isBehind = false;
  }
  response.end(JSON.stringify(items));
}).listen(80);`,
);
writeFileSync(
  join(cwd, 'ftest.config.mjs'),
  `import { defineConfig, defineTarget, defineWorkload } from 'ftest';
const get = async ({ address }, path, signal) => (await fetch('http://' + address + '/' + path, { signal })).json();
const set = ({ endpoint }) => ({
  close() {},
  async invoke({ f, value }, signal) {
    const items = await get(endpoint, f === 'read' ? '' : value, signal);
    return { type: 'ok', value: f === 'read' ? items : value };
  },
});
const common = {
  clientPorts: [80], settled: async () => true,
  plan: ({ folder }) => ({ command: ['node', 'server.cjs'], environment: { DATA: folder }, volumes: [folder] }),
};
const digests = (nodes) =>
  Promise.all(nodes.map(async (each) => ({ node: each.node, position: '1', digest: String(await get(each, 'behind')) })));
const pair = { ...common, sizes: [2], defaultWorkload: 'lease', clients: { lease: set, counted: set }, digests };
const add = { f: 'grant', value: 1 };
// A custom workload may have a name that became built in later, and keeps its own results.
const lease = defineWorkload({ name: 'lease', op: () => add, probes: [add], check: () => ({ valid: true }) });
let made = 0;
const counted = defineWorkload({ name: 'counted', op: () => ({ f: 'grant', value: ++made }), probes: [add], check: () => ({ valid: true }) });
export default defineConfig({
  workloads: [{ ...lease, create: (setting) => ({ ...lease.create(setting), needsEveryOp: false }) }, counted],
  targets: [
    defineTarget({
      ...common, name: 'journal', defaultWorkload: 'set', sizes: [1], clients: { set },
      guarantees: [{ property: 'set', under: ['kill', 'operate'] }],
      operations: [{ name: 'vacuum', summary: 'Cleans up.', run: (node, signal) => get(node, 'vacuum', signal) }],
    }),
    defineTarget({ ...pair, name: 'damaged' }),
    defineTarget({ ...pair, name: 'stuck', digests: undefined, recoveryMs: 12_000, settled: async (nodes) => (await get(nodes[1], 'started')) < 2 }),
    defineTarget({ ...pair, name: 'opaque', digests: () => Promise.reject(new Error('no checksums')) }),
    defineTarget({ ...pair, name: 'waiting', settled: async (nodes) => (await digests(nodes)).every(({ digest }) => digest === 'false') }),
  ],
});`,
);

const ftest = (command) =>
  ftestHere(`${command} --runtime sim --seed 1 --no-report`.split(' '), { cwd, oneCore: true });

async function run(target, ...episodes) {
  writeFileSync(join(cwd, 'episodes.yaml'), JSON.stringify({ 'ftest-schedule': 1, episodes }));
  const { stdout, stderr } = await ftest(`${target} --schedule episodes.yaml --json`);
  expect(stdout, stderr).not.toBe('');
  const results = JSON.parse(stdout);
  const history = readFileSync(join(cwd, results.store, 'history.jsonl'), 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const load = history.slice(
    0,
    history.findIndex(({ value }) => value === 'heal'),
  );
  return { ...results, load, outcomes: load.flatMap(({ value }) => value?.outcome ?? []) };
}

test.each([
  [7, true],
  [8, false],
  [10, true],
])('a crash that skips %i visits gives the verdict %s', async (skip, valid) => {
  const vacuum = ['at 0 s send 3 ops', 'at 0.1 s operate vacuum n1', 'at 0.2 s start all', 'at 0.2 s check'];
  const results = await run('journal', vacuum, [`at 0.1 s kill n1 skip ${skip} within 50 ms on io:write`, ...vacuum]);
  expect(results).toMatchObject({ valid, faults: { kill: 1, operate: 2 } });
});

const restart = (end) => [
  'at 0 s kill n2',
  'at 0 s send 3 ops avoiding victim',
  'at 0.1 s start victim',
  `at 0.1 s ${end}`,
];
const repair = ['at 0 s send 2 writes to n2'];

test('a check sees damage that the next write would repair, and ends the load', async () => {
  const unchecked = await run('damaged', restart('end'), repair);
  expect(unchecked.valid).toBe(true);
  expect(unchecked.load.flatMap(({ type, node }) => (type === 'invoke' ? node : [])).join()).toBe('n1,n1,n1,n2,n2');
  const checked = await run('damaged', restart('check'), repair);
  expect(checked).toMatchObject({ valid: false, outcomes: ['diverged'], checkers: { convergence: { valid: false } } });
  expect(checked.load.filter(({ type }) => type === 'invoke')).toHaveLength(3);
});

test('a custom workload sends every op that it makes', async () => {
  const { load } = await run('damaged --workload counted', [
    'at 0 s send 3 reads',
    'at 0 s send 4 writes every 20 ms to n2',
  ]);
  expect(load.flatMap(({ type, value }) => (type === 'invoke' ? value : []))).toEqual([1, 2, 3, 4]);
});

test('a replica that only waits for the next write is not a violation', async () => {
  const results = await run('waiting', restart('check'), [...repair, 'at 0.1 s check']);
  expect(results).toMatchObject({ valid: true, checkers: { episodes: { ended: 2 } } });
  expect([results.outcomes[0], ...results.outcomes.slice(-2)]).toEqual(['unsettled', 'settled', 'settled']);
});

test('a replica that stays behind after a write ends the load, before a restart can repair it', async () => {
  expect(await run('stuck', restart('end'), restart('check'))).toMatchObject({ valid: true });
  const { valid, checkers } = await run('stuck', restart('check'), restart('check'));
  expect(valid).toBe(false);
  expect(checkers).toMatchObject({ recovery: { valid: false }, episodes: { valid: 'unknown', ended: 1 } });
});

test('a check that compares no replicas is a warning', async () => {
  const { warnings } = await run('opaque', restart('check'));
  expect(warnings).toContainEqual(expect.stringMatching(/^1 of 1 check .* no checksums/));
});

test('a schedule is unknown if one kind of its aimed faults never fires', async () => {
  const stall = ['at 0 s stall n1 for 10 ms in "write"', 'at 0 s send 3 writes', 'at 0.1 s restore-calls'];
  const vacuum = ['at 0 s operate vacuum n1 within 50 ms on io:write', 'at 0 s send 3 writes'];
  expect(await run('journal', stall, vacuum)).toMatchObject({ valid: true });
  const { valid, checkers } = await run('journal', stall, ['at 0 s kill n1 within 50 ms on io:rename']);
  expect(valid).toBe('unknown');
  expect(checkers.episodes.reason).toMatch(/: kill at "io:rename"$/);
});

test('a search finds the crash at a later visit, and shrinks it to a schedule that replays', async () => {
  const { stdout, stderr, code } = await ftest(
    'explore journal --workload set --workers 1 --rounds 8 --without aiming --json',
  );
  expect(code, stderr).toBe(1);
  const [{ shrunk, schedule }] = JSON.parse(stdout).findings;
  expect(shrunk.faults).toEqual({ operate: 1, kill: 1 });
  expect(shrunk.crashWindow).toMatchObject({ after: expect.stringMatching(/^write .data.steps: [9a]$/) });
  const replay = await ftestHere(['journal', '--schedule', schedule, '--no-report', '--json'], { cwd, oneCore: true });
  expect(JSON.parse(replay.stdout).history.sha256).toBe(shrunk.history.sha256);
});

test('a search says which strategies an option has turned off', async () => {
  const { stdout } = await ftest(
    'explore journal --workload set --workers 1 --rounds 1 --time-limit 1 --rate 3 --verbose',
  );
  expect(stdout).toMatch(/situations +not used: turned off by --time-limit and --rate\n/);
});
