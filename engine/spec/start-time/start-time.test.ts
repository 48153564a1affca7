import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { errorWith, mentioning } from '../../../dev/testing/error-with.ts';
import { specOptions } from '../../../harness/options/spec-options.ts';
import { defineScenario, defineTarget, run } from '../../../index.ts';
import { prepareRaces } from '../../../races/command/raced-tests.ts';
import { entry, harText } from '../../../races/model/har/testing/entries.ts';
import { canSimulate, folderWith } from '../../../targets/real/databases/testing/target.ts';
import { prepareTest } from '../prepare-test.ts';
import { newestCertificateOf } from './target-certificates.ts';

/** Has only the start and the validity of a certificate. */
const derOf = (from, until = '491231000000') =>
  Buffer.from(`\x30\x82\x01\x00${'-'.repeat(90)}\x30\x1e\x17\x0d${from}Z\x17\x0d${until}Z`, 'latin1');
const pemOf = (der) =>
  `-----BEGIN CERTIFICATE-----\n${der.toString('base64').replace(/.{64}/g, '$&\n')}\n-----END CERTIFICATE-----\n`;

const issuedAt = '2026-01-02T03:04:05Z';
const der = derOf('260102030405');
const pem = pemOf(der);

const home = process.cwd();
const server = "require('http').createServer((_, out) => out.end(new Date().toISOString())).listen(80)";
beforeEach(() => process.chdir(folderWith({ 'main.cjs': server })));
afterEach(() => {
  process.chdir(home);
  vi.unstubAllEnvs();
});

const inputOf = (fields = {}, plan = {}) => ({
  target: defineTarget({
    name: 'app',
    clientPorts: [80],
    plan: () => ({ command: ['node', 'main.cjs'], ...plan }),
    ...fields,
  }),
  workload: defineScenario('idle', async () => {}),
  runtime: 'sim',
  nodes: 1,
  quiet: true,
});

const startOf = async (input) => specOptions((await prepareTest('test', input)).spec).startTime;

test("programs start at the target's time", async () => {
  let seen: string;
  const workload = defineScenario('read', async ({ url }) => {
    seen = await (await fetch(url('n1', '/'))).text();
  });
  await run({ ...inputOf({ startTime: '2031-05-06T09:00+02:00' }), workload, seed: 1 });
  expect(seen).toMatch(/^2031-05-06T07:00:0/);
});

test.for([
  ['PEM', pem],
  ['DER', der],
  ['JSON', JSON.stringify({ pem })],
  ['YAML', `ca: |\n${pem.replace(/^/gm, '  ')}`],
  ['Base64', `CA=${btoa(pem)}`],
])('a certificate in %s moves the start, whatever its file is named', async ([, content]) => {
  folderWith({ '.local/notes': content }, process.cwd());
  expect(await startOf(inputOf())).toBe(issuedAt);
});

test('a certificate is found in a variable, and in a file that a variable names', async () => {
  for (const value of [pem, join(folderWith({ ca: pem }), 'ca')])
    expect(await startOf(inputOf({}, { environment: { CA: value } }))).toBe(issuedAt);
});

test('a certificate is found in a mount, a secret, and an image', () => {
  vi.stubEnv('XDG_CACHE_HOME', folderWith({}));
  const [full, empty] = [folderWith({ 'etc/ca': pem }), folderWith({})];
  const find = (root, ...mounts) => {
    const container = { image: { name: 'web', digest: root, root, config: {} }, mounts };
    return newestCertificateOf({ resolved: { plans: new Map([['app', { container }]]) } }, {}, false)?.subject;
  };
  expect(find(full)).toEqual(mentioning('/etc/ca', 'web'));
  expect(find(empty, { kind: 'bind', source: full })).toEqual(mentioning('etc/ca'));
  expect(find(empty, { kind: 'text', target: '/run/ca', text: pem })).toEqual(mentioning('/run/ca'));
});

test('older, expired, and future certificates leave the date as it is', async () => {
  folderWith(
    { a: derOf('250101000000'), b: derOf('260101010000', '260101020000'), c: derOf('490101000000') },
    process.cwd(),
  );
  expect(await startOf(inputOf())).toBeUndefined();
});

test("the option overrides everything, and a schedule's time yields only to a certificate", async () => {
  folderWith({ 'a.yaml': 'ftest-schedule: 1\ntest:\n  start-time: 2025-03-01\nfaults: []\n' }, process.cwd());
  const input = { ...inputOf({ startTime: '2030-01-01' }), schedule: 'a.yaml' };
  expect(await startOf(input)).toBe('2025-03-01');
  folderWith({ pem }, process.cwd());
  expect(await startOf(input)).toBe(issuedAt);
  expect(await startOf({ ...input, startTime: '2024-02-29' })).toBe('2024-02-29');
});

test.runIf(canSimulate)('all tests of a search start at the time of a later recording', async () => {
  folderWith({ 'a.har': harText([entry('POST /a', {}, {}, { startedDateTime: issuedAt })]) }, process.cwd());
  const { tests, notices } = await prepareRaces({ ...inputOf({ databases: { db: { kind: 'redis' } } }), har: 'a.har' });
  expect(tests.map(({ spec }) => specOptions(spec).startTime)).toEqual([issuedAt, issuedAt]);
  expect(notices).toContainEqual(mentioning('a.har', issuedAt));
});

test.for(['today', '2026-02-30', '2026-03-01T10:00', '1999-01-01'])('%s is refused', async (startTime) => {
  await expect(startOf({ ...inputOf(), startTime })).rejects.toEqual(errorWith('invalid-value', startTime));
  expect(() => inputOf({ startTime })).toThrow(startTime);
});
