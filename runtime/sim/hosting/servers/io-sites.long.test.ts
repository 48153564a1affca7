import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../../cli/testing/ftest.ts';
import { ftestHere } from '../../../../cli/testing/here.ts';

const cwd = temporaryFolder();

// The server rewrites its file in place before it listens.
writeFileSync(
  join(cwd, 'server.mjs'),
  `import fs from 'node:fs/promises';
import http from 'node:http';
const file = process.env.DATA + '/items';
const items = JSON.parse('[' + (await fs.readFile(file, 'utf8').catch(() => '')).slice(1) + ']');
await fs.writeFile(file, '');
await new Promise((resolve) => setTimeout(resolve, 1500));
await fs.appendFile(file, items.map((item) => ',' + item).join(''));
http.createServer(async ({ url }, response) => {
  if (url !== '/') await fs.appendFile(file, ',' + url.slice(1)).then(() => items.push(Number(url.slice(1))));
  response.end(JSON.stringify(items));
}).listen(process.env.PORT);`,
);

// This server has synchronous I/O. Its argument selects the work that it does before it listens.
writeFileSync(
  join(cwd, 'synchronous.mjs'),
  `import fs from 'node:fs';
import http from 'node:http';
const file = process.env.DATA + '/items';
const items = fs.existsSync(file) ? JSON.parse('[' + fs.readFileSync(file, 'utf8').slice(1) + ']') : [];
function rewrite(path) {
  try {
    fs.writeFileSync(path, '', { flush: true });
    fs.writeFileSync(path, items.map((item) => ',' + item).join(''), { flush: true });
    fs.renameSync(path, file);
  } catch {
    process.exit(1);
  }
}
function migrate() {
  if (fs.existsSync(file + '.version')) return;
  fs.writeFileSync(file + '.version', '1');
  fs.writeFileSync(file + '.table', '');
}
const mode = process.argv[2];
if (mode === 'in-place') rewrite(file);
if (mode === 'atomic') rewrite(file + '.new');
if (mode === 'migrates' || mode === 'needs-table') migrate();
const isReady = mode === 'needs-table' ? fs.existsSync(file + '.table') : mode !== 'never-ready';
http.createServer(({ url }, response) => {
  if (!isReady) return response.destroy();
  if (url !== '/') fs.appendFileSync(file, ',' + url.slice(1), { flush: true });
  if (url !== '/') items.push(Number(url.slice(1)));
  response.end(JSON.stringify(items));
}).listen(process.env.PORT);`,
);
writeFileSync(
  join(cwd, 'ftest.config.mjs'),
  `import { defineConfig, defineTarget } from 'ftest';
const set = ({ endpoint }) => ({
  close() {},
  async invoke({ f, value }, signal) {
    const items = await (await fetch('http://' + endpoint.address + '/' + (f === 'add' ? value : ''), { signal })).json();
    return { type: 'ok', value: f === 'add' ? value : items };
  },
});
const targetOf = (name, script) => defineTarget({
  name, recoveryMs: 3000, defaultWorkload: 'set', sizes: [1], clientPorts: [80], clients: { set },
  guarantees: [{ property: 'set', under: ['kill'] }],
  plan: ({ ports, folder }) => ({
    command: ['node', script, name], environment: { PORT: String(ports[80]), DATA: folder }, volumes: [folder],
  }),
});
const modes = ['in-place', 'atomic', 'migrates', 'needs-table', 'never-ready'];
export default defineConfig({
  targets: [targetOf('items', 'server.mjs'), ...modes.map((mode) => targetOf(mode, 'synchronous.mjs'))],
});`,
);

const simulated = ['--runtime', 'sim', '--seed', '1', '--no-report', '--json'];
const common = ['items', ...simulated];

async function runWith(...faults) {
  const entries = ['at 1 s kill n1', ...faults, 'at 5 s start n1'].map((text) => `  - ${text}\n`);
  writeFileSync(join(cwd, 'faults.yaml'), `ftest-schedule: 1\nfaults:\n${entries.join('')}`);
  const args = [...common, '--schedule', 'faults.yaml', '--time-limit', '6', '--rate', '8', '--concurrency', '1'];
  const { stdout, stderr } = await ftestHere(args, { cwd });
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

test('a kill interrupts a restart only if the start does not wait', async () => {
  expect((await runWith('at 2 s start n1', 'at 2.5 s kill n1')).valid).toBe(true);
  expect((await runWith('at 2 s start n1 wait 100 ms', 'at 2.5 s kill n1')).checkers.set.valid).toBe(false);
});

test('a fault at an I/O site lands just after that step', async () => {
  const killAt = (site) => runWith('at 2 s start n1 wait 0 ms', `at 2 s kill triggered on io:${site}`);
  expect((await killAt('create or truncate')).checkers.set.valid).toBe(false);
  expect(await killAt('read')).toMatchObject({ valid: true, faults: { kill: 2 } });
});

async function runKilledAtStart(rest, ...options) {
  writeFileSync(
    join(cwd, 'first.yaml'),
    `ftest-schedule: 1\nfaults: ['at 0 s kill n1 on io:create or truncate']\n${rest}`,
  );
  return JSON.parse((await ftestHere([...common, '--schedule', 'first.yaml', ...options], { cwd })).stdout);
}

test('a fault can interrupt the first start only with --cold-start', async () => {
  const load = ['--time-limit', '3', '--rate', '2', '--concurrency', '1'];
  expect((await runKilledAtStart('', ...load)).faults).toEqual({});
  expect((await runKilledAtStart('', ...load, '--cold-start')).faults).toEqual({ kill: 1 });
});

test('a schedule with ops ends even if the trigger of its last fault never fires', async () => {
  const { checkers } = await runKilledAtStart("ops: ['at 0 s client 0 add 1']", '--workload', 'set-full');
  expect(checkers.faults.valid).toBe('unknown');
});

test('explore finds the crash during a restart', async () => {
  const load = '--workload set --concurrency 1 --rate 2 --time-limit 4';
  const options = `${load} --rounds 2 --workers 1 --shrink-for 0.001`.split(' ');
  const { findings } = JSON.parse((await ftestHere(['explore', ...common, ...options], { cwd })).stdout);
  expect(findings.map(({ violation }) => violation.checker)).toEqual(['set']);
});

/** Runs a schedule on the server with synchronous I/O. */
async function runServer(mode, schedule, ...options) {
  writeFileSync(join(cwd, 'faults.yaml'), `ftest-schedule: 1\n${schedule}`);
  const load = ['--time-limit', '3', '--rate', '4', '--concurrency', '1'];
  const args = [mode, ...simulated, '--schedule', 'faults.yaml', ...load, ...options];
  return JSON.parse((await ftestHere(args, { cwd })).stdout);
}

test.each(['kill', 'lose-unfsynced'])('%s lands between synchronous file operations', async (fault) => {
  const faults = `faults: ['at 1 s kill n1', 'at 1.5 s start n1 wait 0 ms', 'at 1.5 s ${fault} n1 on io:fsync', 'at 2.5 s start n1']`;
  const inPlace = await runServer('in-place', faults);
  expect(inPlace.checkers).toMatchObject({ set: { valid: false }, nodes: { valid: true }, faults: { valid: true } });
  expect((await runServer('atomic', faults)).valid).toBe(true);
});

const interruptedStart = "faults: ['at 0 s kill n1 on io:create or truncate', 'at 1 s start n1']";

test('a service that a fault breaks during its first start fails recovery', async () => {
  expect((await runServer('needs-table', interruptedStart, '--cold-start')).checkers.recovery.valid).toBe(false);
  expect((await runServer('never-ready', 'faults: []', '--cold-start')).checkers.recovery.valid).toBe('unknown');
});

test('a schedule without ops passes a replay if its fault occurs and no server crashes', async () => {
  const options =
    'test: { target: migrates, workload: set-full, runtime: sim, concurrency: 1, cold-start: true, seed: 1 }';
  writeFileSync(join(cwd, 'no-ops.yaml'), `ftest-schedule: 1\n${options}\n${interruptedStart}\nops: []`);
  const { stdout } = await ftestHere(['replay', 'no-ops.yaml', '--json'], { cwd, oneCore: true });
  expect(JSON.parse(stdout).valid).toBe(true);
});

test('a burst after the time limit gets a warning', async () => {
  const { warnings } = await runServer('atomic', 'faults: []', '--burst-at', '500');
  expect(warnings).toContain('--burst-at 500 s had no effect, because the load ends earlier.');
});
