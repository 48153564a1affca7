import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../../cli/testing/ftest.ts';
import { ftestHere } from '../../../../cli/testing/here.ts';
import { floodLimitOf } from '../../../../harness/results/flood.ts';
import { defaultSpec } from '../../../../harness/spec/spec.ts';

const cwd = temporaryFolder();

// n1 keeps registers, and a set that shows each element late. After a restart, n2 and n1 exchange bytes without a pause for a second.
writeFileSync(
  join(cwd, 'server.cjs'),
  `const [fs, net] = [require('node:fs'), require('node:net')];
const file = process.env.DATA + '/values';
const [values, items] = [fs.existsSync(file) ? JSON.parse(fs.readFileSync(file, 'utf8')) : {}, []];
function save() {
  fs.writeFileSync(file + '.new', JSON.stringify(values));
  fs.renameSync(file + '.new', file);
}
if (fs.existsSync(file) && process.env.ADDRESS.endsWith('2')) {
  console.log('resending the snapshot');
  const endMs = Date.now() + 1000;
  for (let i = 0; i < 50; i++) {
    const socket = net.connect(81, 'n1').setNoDelay().on('error', () => {});
    socket.on('data', () => Date.now() < endMs && socket.write('x')).write('x');
  }
}
if (process.env.BUG === 'polls' && process.env.ADDRESS.endsWith('2')) {
  const sockets = Array.from({ length: 8 }, () => net.connect(81, 'n1').setNoDelay().on('error', () => {}).resume());
  setInterval(() => sockets.forEach((socket) => socket.write('x')), 1);
}
save();
net.createServer((socket) => socket.setNoDelay().on('error', () => {}).on('data', (data) => socket.write(data))).listen(81);
require('node:http').createServer(({ url }, response) => {
  const { f, key, value, isSet } = JSON.parse(decodeURIComponent(url.slice(1)));
  const reply = (type, value) => response.end(JSON.stringify({ type, value }));
  if (f === 'add') setTimeout(() => items.push(value), 500);
  if (f === 'add') return reply('ok', value);
  if (f === 'read') return reply('ok', isSet ? items : process.env.BUG === '1' ? 99999 : (values[key] ?? null));
  if (f === 'cas' && values[key] !== value[0]) return reply('fail', value);
  values[key] = f === 'cas' ? value[1] : value;
  save();
  reply('ok', value);
}).listen(80);`,
);
writeFileSync(
  join(cwd, 'ftest.config.mjs'),
  `import { defineConfig, defineTarget } from 'ftest';
const open = (isSet) => ({ endpoints }) => ({
  close() {},
  async invoke({ f, key, value }, signal) {
    const path = encodeURIComponent(JSON.stringify({ f, key, value, isSet }));
    return (await fetch('http://' + endpoints[0].address + '/' + path, { signal })).json();
  },
});
const target = (name, BUG) => defineTarget({
  name, sizes: [2], clientPorts: [80], defaultWorkload: 'register', clients: { register: open(false), set: open(true) },
  plan: ({ folder, address }) => ({ command: ['node', 'server.cjs'], environment: { DATA: folder, ADDRESS: address, BUG }, volumes: [folder] }),
});
export default defineConfig({ targets: [target('store', ''), target('broken', '1'), target('polling', 'polls')] });`,
);
const scheduleWith = (name, faults) =>
  writeFileSync(join(cwd, name), JSON.stringify({ 'ftest-schedule': 1, test: { 'time-limit': 1, rate: 20 }, faults }));
scheduleWith('load.yaml', ['at 0.5 s kill n2', 'at 0.5 s start n2']);
scheduleWith('heal.yaml', ['at 0.5 s kill n2']);

async function ftest(command) {
  const args = `${command} --runtime sim --seed 1 --no-report --json`.split(' ');
  const { stdout, stderr } = await ftestHere(args, { cwd, oneCore: true });
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

const floodOf = ({ gaps = [] }) => gaps.find(({ code }) => code === 'flood');

test('a flood ends the run at the same point each time, and prevents a pass', async () => {
  const command = 'store --schedule load.yaml --flood-limit 200';
  const results = await ftest(command);
  expect(results).toMatchObject({ valid: 'unknown', history: (await ftest(command)).history });
  expect(results.simulatedMs).toBeLessThan(1000);
  expect(floodOf(results)).toMatchObject({ subjects: ['n1', 'n2'], preventsPass: true });
  expect(floodOf(results).example).toMatch(/n2 made [\d,]+ calls from 0\.\d+ s to 0\.\d+ s/);
});

test('a server that is always busy, but pauses, is not a flood', async () => {
  const results = await ftest('polling --time-limit 1 --rate 20 --flood-limit 200');
  expect([results.valid, floodOf(results)]).toEqual([true, undefined]);
});

test('a violation that the history already shows is reported', async () => {
  const results = await ftest('broken --schedule load.yaml --flood-limit 200');
  expect(results).toMatchObject({ valid: false, checkers: { linearizable: { valid: false } } });
  expect(floodOf(results)).toBeDefined();
});

test('neither an unfinished recovery nor an early read of a set is a violation', async () => {
  const results = await ftest('store --workload set --schedule heal.yaml --flood-limit 200');
  expect(results).toMatchObject({ valid: 'unknown', checkers: { set: { valid: 'unknown' } } });
  expect(floodOf(results)).toBeDefined();
});

test('a schedule has no limit by default, so that its violation can still show after a flood', () => {
  const spec = defaultSpec('store', 'set', 1, 2);
  expect([floodLimitOf(spec), floodLimitOf({ ...spec, schedule: { faults: [] } })]).toEqual([200_000, 0]);
});

test('a search reports its floods with a command that repeats one', async () => {
  const results = await ftest(
    'explore store --workload register --nemesis kill --without aiming,situations,episodes --time-limit 2 --rounds 1 --workers 1 --flood-limit 200',
  );
  expect(results.valid).toBe('unknown');
  const { reproduce, example } = floodOf(results);
  const args = reproduce.slice(reproduce.indexOf('store --')).split(' ');
  const { stdout } = await ftestHere([...args, '--no-report', '--json'], { cwd, oneCore: true });
  expect(floodOf(JSON.parse(stdout)).example).toBe(example);
});
