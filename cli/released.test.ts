/** Compatibility tests for released behaviour: command lines and their exit codes, --json fields, and stored runs. */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from './testing/ftest.ts';
import { ftestHere } from './testing/here.ts';

const cwd = temporaryFolder();
const stored = join(cwd, 'stored');
cpSync(fileURLToPath(new URL('./testdata/runs-of-format-1', import.meta.url)), stored, { recursive: true });

/** The order matters, because later commands read the output of earlier ones. */
const lines: readonly (readonly [line: string, code: number])[] = [
  ['raft --nemesis partition --nemesis-interval 1 --time-limit 5 --seed 1 --store kept', 0],
  ['test paxos --nodes 3 --concurrency 1n --rate 20 --op-timeout 2 --time-limit 2 --seed 1 --junit j.xml --quiet', 0],
  ['raft --workload list-append --key-count 5 --key-dist uniform --max-txn-length 3 --time-limit 2 --seed 1 --json', 0],
  ['2pc --workload bank --time-limit 2 --seed 1 --no-report', 0],
  ['3pc --time-limit 2 --seed 1 --no-report', 0],
  ['raft --values small --paranoid --time-limit 2 --seed 1 --no-report', 0],
  ['raft --nemesis partition --partition halves,one --direction both --time-limit 20 --seed 1 --no-report', 0],
  ['raft --runs 2 --keep-going --time-limit 1 --seed 1 --no-report', 0],
  ['raft --time-limit 1 --seed 1 --no-report --expect violation', 1],
  ['replay kept/latest', 0],
  ['report kept/latest', 0],
  ['check kept/latest', 0],
  ['check stored', 1],
  ['check stored/invalid --workload cas-register --model linearizable', 1],
  ['check stored/valid --model sequential --budget 1000000 --timeout 60 --workers 1 --quiet', 0],
  ['list', 0],
  ['list targets --json', 0],
  ['--version', 0],
  ['--help', 0],
  ['check --help', 0],
  ['rafft', 254],
];

describe('command lines', () => {
  test.each(lines)('ftest %s exits with %i', async (line, expected) => {
    const { code, stderr } = await ftestHere(line.split(' '), { cwd });
    expect(code, stderr).toBe(expected);
  });
});

test('the reports of a stored run show an explanation that it holds only as `story`', async () => {
  const run = join(stored, 'invalid');
  const [failure] = JSON.parse(readFileSync(join(run, 'results.json'), 'utf8')).checkers.linearizable.failures;
  expect(failure).not.toHaveProperty('explanation');
  const { report, junit } = JSON.parse((await ftestHere(['report', run, '--json'], { cwd })).stdout);
  for (const path of [report, junit]) {
    expect(readFileSync(path, 'utf8')).toContain(failure.story[0]);
  }
});

test('the evidence of a new check has the explanation under both names', async () => {
  const { stdout } = await ftestHere(['check', join(stored, 'invalid'), '--json'], { cwd });
  const [{ explanation, story }] = JSON.parse(stdout).evidence.failures;
  expect(explanation.length).toBeGreaterThan(0);
  expect(story).toEqual(explanation);
});

describe.each(['valid', 'invalid'])('a stored %s run of format 1', (name) => {
  const run = join(stored, name);

  test('keeps its verdict', async () => {
    const recorded = JSON.parse(readFileSync(join(run, 'results.json'), 'utf8'));
    const { stdout, code } = await ftestHere(['check', run, '--json'], { cwd });
    expect(JSON.parse(stdout)).toMatchObject({ valid: recorded.valid, recorded: recorded.valid, workloadFrom: 'run' });
    expect(code).toBe(recorded.valid ? 0 : 1);
  });

  test('renders a report that includes the reproduce command', async () => {
    const { stdout, code, stderr } = await ftestHere(['report', run, '--json'], { cwd });
    expect(code, stderr).toBe(0);
    const { report, junit } = JSON.parse(stdout);
    for (const path of [report, junit]) {
      expect(readFileSync(path, 'utf8')).toMatch(/npx ftest raft --workload register .*--seed \d/);
    }
  });

  test('replays identically or shows the difference', async () => {
    const { stdout, code } = await ftestHere(['replay', run, '--json'], { cwd });
    const { identical, difference, versions } = JSON.parse(stdout);
    expect(code).toBe(identical ? 0 : 1);
    expect(difference === null).toBe(identical);
    expect(versions.recorded).toBe('0.1.0');
  });
});

test('a search for races of version 1 gets its reports', async () => {
  const search = join(cwd, 'search');
  cpSync(fileURLToPath(new URL('./testdata/search-of-version-1', import.meta.url)), search, { recursive: true });
  expect((await ftestHere(['report', search], { cwd })).code).toBe(0);
  for (const name of ['index.html', 'junit.xml'])
    expect(readFileSync(join(search, name), 'utf8')).toContain('POST /seats, sent twice');
});
