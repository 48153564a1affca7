/** The library and the command line must agree. */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { sized } from '../dev/testing/cases.ts';
import { errorWith } from '../dev/testing/error-with.ts';
import { casesIf, recordedPath } from '../dev/testing/outside.ts';
import { check, checkFiles, defineWorkload, parseHistory, readHistory, run } from '../index.ts';
import { temporaryFolder } from './testing/ftest.ts';
import { ftestHere } from './testing/here.ts';

const cwd = temporaryFolder();
const root = join(import.meta.dirname, '..');

/** Each choice is spelled out as both fields and flags, so that the option table is not its own oracle. */
const choices = [
  [
    [{ nemesis: ['partition'] }, '--nemesis partition'],
    [{ nemesis: ['kill', 'pause'], kill: 'primaries' }, '--nemesis kill,pause --kill primaries'],
    [{ nemesis: ['kill'], nemesisIntervalMs: 700 }, '--nemesis kill --nemesis-interval 700ms'],
    [{ nemesis: ['all'] }, '--nemesis all'],
    [{ nemesis: ['none'] }, '--nemesis none'],
  ],
  [
    [
      { workload: 'list-append', keyCount: 3, maxTxnLength: 2 },
      '--workload list-append --key-count 3 --max-txn-length 2',
    ],
    [{ workload: 'register', reads: 80 }, '--workload register --reads 80'],
    [{ workload: 'bank' }, '--workload bank'],
  ],
  [[{ nodes: 3 }, '--nodes 3']],
  [
    [{ concurrency: '2n' }, '--concurrency 2n'],
    [{ concurrency: 4 }, '--concurrency 4'],
  ],
  [[{ rate: 37.5 }, '--rate 37.5']],
  [[{ opTimeoutMs: 1500 }, '--op-timeout 1.5']],
  [
    [{ maxOutageMs: 1 }, '--max-outage 1ms'],
    [{ options: { 'max-outage': '1ms' } }, '--max-outage 0.001'],
    [{ minOk: 100 }, '--min-ok 100%'],
  ],
  [[{ bug: 'reads-from-followers' }, '--bug reads-from-followers']],
] as const;

const optionSets = fc
  .tuple(...choices.map((alternatives) => fc.option(fc.constantFrom(...alternatives), { freq: 3 })))
  .map((chosen) => chosen.filter((choice) => choice !== null));

test('the same options give the same spec, history, and verdict', async () => {
  const verdicts = new Set();
  await fc.assert(
    fc.asyncProperty(fc.constantFrom('raft', 'paxos'), fc.nat(1000), optionSets, async (target, seed, chosen) => {
      const fields = Object.assign({}, ...chosen.map(([each]) => each));
      fc.pre(target === 'raft' || fields.bug === undefined);
      const flags = chosen.flatMap(([, text]) => text.split(' '));
      const usual = ['--seed', String(seed), '--time-limit', '2', '--json', '--quiet', '--no-report'];
      const { stdout, stderr } = await ftestHere([target, ...flags, ...usual], { cwd });
      expect(stdout, stderr).not.toBe('');
      const printed = JSON.parse(stdout);
      const store = join(cwd, 'library');
      const { spec, results } = await run({ target, seed, timeLimitMs: 2000, store, report: false, ...fields });
      expect(spec).toEqual(JSON.parse(readFileSync(join(cwd, printed.store, 'test.json'), 'utf8')).spec);
      expect(results.history.sha256).toBe(printed.history.sha256);
      expect(results.valid).toBe(printed.valid);
      verdicts.add(results.valid);
    }),
    { numRuns: sized(12, 1000) },
  );
  expect([...verdicts]).toEqual(expect.arrayContaining([true, false]));
});

test.each([
  [{ nemeses: ['kill'] }, errorWith('unknown-name', '"nemeses"', 'nemesis?')],
  [{ timeLimit: 5 }, errorWith('unknown-name', 'timeLimitMs?')],
  [{ options: { maxOutage: '0.001' } }, errorWith('unknown-name', 'max-outage?')],
  [{ options: { 'max-outage': 'soon' } }, errorWith('invalid-value', 'seconds', 'soon')],
  [{ signal: new AbortController() }, errorWith('invalid-value', 'signal', 'AbortSignal')],
  [{ target: { name: 'x' } }, errorWith('invalid-definition', 'step')],
  [{ nodes: 'three' }, errorWith('invalid-value', 'nodes', 'integer')],
])('run rejects %j', async (fields, error) => {
  const running = run({ target: 'raft', ...fields });
  await expect(running).rejects.toThrow(error);
  await expect(running).rejects.toHaveProperty('name', 'SpecError');
});

test('run accepts numbers as strings, and accepts the spec that it returned', async () => {
  const first = await run({ target: 'raft', nemesis: ['partition'], seed: 1, timeLimitMs: '2250' });
  expect(first.spec).toMatchObject({ timeLimitMs: 2250, nemesisIntervalMs: 562.5 });
  expect((await run(first.spec)).spec).toEqual(first.spec);
});

test('a custom workload gets its own options unchanged', async () => {
  const read = { f: 'read', key: 1 };
  const definition = { name: 'mine', service: 'register', op: () => read, probes: [read] };
  const workload = defineWorkload({ ...definition, check: () => ({ valid: true }) });
  const options = { lock: 'a', values: 'large' };
  expect((await run({ target: 'raft', workload, timeLimitMs: 300, options })).spec.options).toEqual(options);
  await expect(run({ target: 'raft', workload, options: { maxOutage: '1' } })).rejects.toThrow('max-outage');
});

test('check does not guess the order of concatenated logs', () => {
  const op = (process, f, value, time) =>
    `{:process ${process} :type :invoke :f :${f} :value ${value} :time ${time}}
     {:process ${process} :type :ok :f :${f} :value ${value} :time ${time + 1}}`;
  const logs = [op(0, 'write', 1, 1), op(0, 'write', 2, 7), op(1, 'read', 1, 3), op(1, 'read', 2, 9)];
  const history = parseHistory(logs.join('\n'));
  expect(check(history)).toMatchObject({ valid: 'unknown', reason: expect.stringContaining("order: 'time'") });
  expect(check(history, { workload: 'register' }).valid).toBe('unknown');
  expect(check(history, { order: 'time' }).valid).toBe(true);
  expect(check(history, { order: 'line' }).valid).toBe(false);
});

/** Returns the manual's example histories, and the recorded cases if they exist next to the repository. */
function histories() {
  const examples = join(root, 'docs/examples');
  const names = readdirSync(examples).filter((name) => /\.(?:jsonl|edn|csv)$/.test(name));
  const cases = recordedPath('cases/histories');
  const listed = casesIf(existsSync(cases), 'the recorded cases', () =>
    readFileSync(join(cases, 'verdicts.jsonl'), 'utf8').trim().split('\n'),
  );
  return [
    ...names.map((file) => ({ file, path: join(examples, file), args: [] })),
    ...listed
      .map((line) => JSON.parse(line))
      .map(({ file, args = [] }) => ({ file: `the recorded cases: ${file}`, path: join(cases, file), args })),
  ];
}

describe.each(histories().map((each) => [[each.file, ...each.args].join(' '), each]))('%s', (_, { path, args }) => {
  const valueOfFlag = (flag) => (args.includes(flag) ? args[args.indexOf(flag) + 1] : undefined);
  const [workload, model, lease] = ['--workload', '--model', '--lease'].map(valueOfFlag);
  const options = { workload, model, fenced: args.includes('--fenced') || undefined };
  const withoutTimes = (json) => JSON.parse(json, (key, value) => (/^(?:parse|check)Ms$/.test(key) ? 0 : value));

  test('has the same verdict from the command, checkFiles, and check', async () => {
    const { stdout, stderr } = await ftestHere(['check', path, '--json', ...args.filter((arg) => arg !== '--follow')]);
    const ofFiles = checkFiles({ files: [path], ...options, leaseMs: lease && lease * 1000 });
    const inMemory = async () => check(await readHistory(path), { ...options, leaseNs: lease && lease * 1e9 });
    if (stdout === '') {
      expect(stderr).toContain(await ofFiles.catch(({ message }) => message));
      await expect(inMemory()).rejects.toThrow();
      return;
    }
    const printed = withoutTimes(stdout);
    expect(withoutTimes(JSON.stringify(await ofFiles))).toEqual(printed);
    // A folder with several histories is not one history.
    if (printed.files === undefined && !existsSync(join(path, 'history.edn'))) {
      expect((await inMemory()).valid).toBe(printed.valid);
    }
  });
});
