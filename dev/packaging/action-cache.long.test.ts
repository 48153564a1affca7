/** Runs the action's steps on fresh runners, with a model of GitHub's cache. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, expect, test } from 'vitest';
import { parse } from 'yaml';
import { temporaryFolder } from '../../cli/testing/ftest.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const { steps } = parse(readFileSync(join(root, 'action.yml'), 'utf8')).runs;
const folder = temporaryFolder();
const home = join(folder, 'home');
const keys: string[] = [];
let runs = 0;
beforeEach(() => void keys.splice(0));

function write(files: Record<string, string>, seconds: number): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(home, name)), { recursive: true });
    writeFileSync(join(home, name), text);
    utimesSync(join(home, name), seconds, seconds);
  }
}

/** Runs a job in which ftest writes files and fails. Returns the files that ftest has found. */
function job(written = {}, { run = 'races shop', matrix = '', cache = 'true', existing = {} } = {}) {
  rmSync(home, { recursive: true, force: true });
  mkdirSync(home);
  write(existing, 1);
  const startSeconds = 1000 * ++runs;
  const values = { 'inputs.run': run, 'inputs.cache': cache, 'toJSON(matrix)': matrix, 'runner.temp': folder };
  const expand = (text) => text.replace(/\$\{\{ (.*?) \}\}/g, (_, name) => values[name] ?? '');
  const output = join(folder, 'output');
  const runner = {
    PATH: process.env.PATH,
    HOME: home,
    RUNNER_TEMP: folder,
    RUNNER_OS: 'Linux',
    RUNNER_ARCH: 'X64',
    GITHUB_WORKSPACE: home,
    GITHUB_ACTION_PATH: root,
    GITHUB_OUTPUT: output,
    GITHUB_JOB: 'test',
    GITHUB_RUN_ID: String(runs),
    GITHUB_RUN_ATTEMPT: '1',
  };
  let found: Record<string, string> | undefined;
  for (const step of steps) {
    if (step.id === 'ftest') {
      const files = readdirSync(home, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
      const paths = files.map(({ parentPath, name }) => join(parentPath, name));
      found = Object.fromEntries(paths.map((path) => [path.slice(home.length + 1), readFileSync(path, 'utf8')]));
      write(written, startSeconds + 1);
      continue;
    }
    if (`${step.id} ${step.if}`.includes('artifact')) continue;
    const [, name, operator, value] = /(\S+) ([!=])= '(.*)'/.exec(step.if);
    if (((values[name] ?? '') === value) !== (operator === '=') || (found && !step.if.includes('always()'))) continue;
    if (step.run) {
      writeFileSync(output, '');
      const env = Object.fromEntries(Object.entries(step.env).map(([key, text]) => [key, expand(text)]));
      execFileSync('bash', ['-c', step.run], { cwd: home, env: { ...runner, ...env } });
      for (const [, key, text] of readFileSync(output, 'utf8').matchAll(/(.*)=(.*)/g))
        values[`steps.${step.id}.outputs.${key}`] = text;
      if (step.id === 'install') utimesSync(join(folder, 'ftest-cache/started'), startSeconds, startSeconds);
    } else useCache(step, expand);
  }
  return found;
}

function useCache({ uses, with: inputs }, expand): void {
  const copy = (from, to) => cpSync(from, to, { recursive: true, preserveTimestamps: true });
  if (uses.includes('/save@')) {
    expect(keys).not.toContain(expand(inputs.key));
    keys.unshift(expand(inputs.key));
    copy(expand(inputs.path), join(folder, keys[0]));
    return;
  }
  const prefixes = expand(inputs['restore-keys']).trim().split('\n');
  const [key] = prefixes.flatMap((prefix) => keys.filter((each) => each.startsWith(prefix)));
  if (key) copy(join(folder, key), expand(inputs.path));
}

const state = 'store/race-order/shop.state';
const entry = (digit) => `.cache/ftest/initial-data/${String(digit).repeat(64)}`;

test("keeps only the order and this job's migrated data, and saves nothing twice", () => {
  const kept = { [state]: 'order', [entry(1)]: 'data' };
  const others = { '.cache/ftest/harvests/a': '', '.cache/ftest/initial-data/a.log': '', 'store/shop-races/a': '' };
  job({ ...kept, ...others }, { existing: { [entry(2)]: 'another project' } });
  expect(job()).toEqual(kept);
  expect(keys).toHaveLength(2);
});

test('drops the oldest data', () => {
  for (const digit of [1, 2, 3, 4, 5]) job({ [entry(digit)]: '' });
  expect(Object.keys(job()).sort()).toEqual([2, 3, 4, 5].map(entry));
});

test('prefers the entry of the same job of a matrix, and follows --store', () => {
  job({ [state]: 'a' }, { matrix: 'a' });
  expect(job({ [state]: 'b' }, { matrix: 'b' })).toEqual({ [state]: 'a' });
  expect(job({}, { matrix: 'a' })).toEqual({ [state]: 'a' });
  expect(job({}, { run: 'races shop --store out' })).toEqual({ 'out/race-order/shop.state': 'b' });
  expect(job({}, { run: 'races blog' })).toEqual({});
});

test('keeps the corpus of a search that continues, apart from the order of races', () => {
  const [corpus, run] = ['store/explore-corpus/shop-1.state', 'explore shop --continue'];
  job({ [state]: 'order' });
  expect(job({ [corpus]: 'corpus', [`${corpus}.old1`]: '' }, { run })).toEqual({});
  expect(job({}, { run })).toEqual({ [corpus]: 'corpus' });
});

test.each([{ cache: 'false' }, { run: 'explore shop' }])('caches nothing with %o', (inputs) => {
  job({ [entry(1)]: '' }, inputs);
  expect(keys).toEqual([]);
});
