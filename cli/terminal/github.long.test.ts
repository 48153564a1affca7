import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { temporaryFolder } from '../testing/ftest.ts';
import { ftestHere } from '../testing/here.ts';

const cwd = temporaryFolder();
const buggy = [
  'raft',
  '--bug',
  'reads-from-followers',
  '--nemesis',
  'partition',
  '--nemesis-interval',
  '1',
  '--nodes',
  '3',
];
const run = [...buggy, '--time-limit', '2', '--no-report', '--quiet'];

let jobs = 0;

/** Runs the command as a GitHub Actions step. */
async function step(args: readonly string[], before = '') {
  const file = join(cwd, `summary-${jobs++}.md`);
  writeFileSync(file, before);
  const environment = { GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: file };
  const ended = await ftestHere(args, { cwd, environment });
  const annotations = ended.stderr.split('\n').filter((line) => line.startsWith('::'));
  return { ...ended, annotations, summary: readFileSync(file, 'utf8') };
}

test('an invalid run is annotated with its headline and appended to the job summary', async () => {
  const { code, stdout, summary, annotations } = await step([...run, '--seed', '1', '--runs', '50'], 'before\n');
  expect(code).toBe(1);
  const [, seed, why] = /^The first invalid run, seed (\d+):\n\nINVALID ✗\n {2}(.*)$/m.exec(stdout) ?? [];
  expect(annotations).toEqual([`::error title=raft%2C register%2C seed ${seed}::INVALID ✗ ${why}`]);
  expect(summary).toMatch(/^before\n\n### INVALID ✗ ` npx ftest raft --bug reads-from-followers .* --runs 50 `\n/);
  for (const part of stdout.split('\nThe first invalid run')) expect(summary).toContain(part);

  const alone = await step([...run, '--seed', String(seed), '--json']);
  expect(JSON.parse(alone.stdout).valid).toBe(false);
  expect(alone.annotations).toEqual(annotations);
  expect(alone.summary).toContain(`INVALID ✗\n  ${why}`);
});

test('only the first ten invalid runs are annotated, each with its reason', async () => {
  const { stdout, annotations } = await step([...run, '--seed', '1', '--runs', '20', '--keep-going', '--json']);
  const { failed, failedRuns } = JSON.parse(stdout);
  expect(failed).toBeGreaterThan(10);
  expect(failedRuns).toHaveLength(failed);
  expect(annotations).toEqual(
    failedRuns
      .slice(0, 10)
      .map(
        ({ seed, reason }: { readonly seed: number; readonly reason: string }) =>
          `::error title=raft%2C register%2C seed ${seed}::INVALID ✗ ${reason}.`,
      ),
  );
});

test('only unexpected outcomes are annotated', async () => {
  const valid = await step(['echo', '--time-limit', '1', '--seed', '1', '--no-report']);
  expect([valid.code, valid.annotations]).toEqual([0, []]);
  expect(valid.summary).toContain('### valid ✓ ` npx ftest echo --time-limit 1 --seed 1 --no-report `');
  const found = await step([...run, '--seed', '1', '--runs', '50', '--expect', 'violation']);
  expect([found.code, found.annotations]).toEqual([0, []]);
  const missed = await step(['echo', '--time-limit', '1', '--seed', '1', '--no-report', '--expect', 'violation']);
  expect([missed.code, missed.annotations]).toEqual([1, [mentioning('::error::--expect violation')]]);
});

test('check annotates invalid and malformed histories, and lists invalid ones first', async () => {
  const folder = join(cwd, 'histories');
  mkdirSync(folder);
  const line = (type: string, value: number | null, process: number, f: string): string =>
    `${JSON.stringify({ process, type, f, value })}\n`;
  const good = line('invoke', 1, 0, 'write') + line('ok', 1, 0, 'write');
  writeFileSync(join(folder, 'a.jsonl'), good);
  writeFileSync(join(folder, 'b.jsonl'), `${good}{"process":`.replace('"ok"', '"okay"'));
  writeFileSync(join(folder, 'c.jsonl'), good + line('invoke', null, 1, 'read') + line('ok', 2, 1, 'read'));
  const { code, stdout, stderr, summary, annotations } = await step(['check', 'histories']);
  expect(code).toBe(254);
  const invalid = stdout.split('\n').find((each) => each.startsWith('histories/c.jsonl: INVALID'));
  const refused = stderr.split('\n').find((each) => each.startsWith('ftest: '));
  expect(annotations).toEqual([mentioning(`::error::${invalid}: `, 'never written'), `::error::${refused}`]);
  expect(summary.indexOf('c.jsonl: INVALID')).toBeLessThan(summary.indexOf('a.jsonl: valid'));
});

test('bad input is annotated', async () => {
  const { code, annotations } = await step(['rfat']);
  expect([code, annotations]).toEqual([254, [mentioning('::error::ftest: ', '"rfat"')]]);
});

test("a node's error message cannot inject workflow commands", async () => {
  const node = `{ name: 'talks', summary: '', sources: [], services: ['register'], defaultWorkload: 'register',
    configure: () => ({}), create: () => ({}), describe: () => ({ role: 'node', primary: false, term: 0 }),
    step() { throw new Error('no:\\n  ::stop-commands::x\\n##[debug]'); },
    bugs: [], invariants: [], promises: [], marks: {} }`;
  writeFileSync(join(cwd, 'talks.js'), `export default { targets: [${node}] };`);
  const { code, stderr } = await step(['talks', '--config', 'talks.js', '--quiet']);
  expect(code).toBe(255);
  expect(stderr).toContain('no:\n| ::stop-commands::x\n| ##[debug]');
});

test('an unwritable summary does not change the exit code, and none is written outside GitHub Actions', async () => {
  const line = ['echo', '--time-limit', '1', '--seed', '1', '--no-report', '--quiet'];
  const missing = { GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: join(cwd, 'nowhere/summary.md') };
  const { code, stderr } = await ftestHere(line, { cwd, environment: missing });
  expect(code).toBe(0);
  expect(stderr).toEqual(mentioning('job summary', 'ENOENT'));
  const elsewhere = { GITHUB_STEP_SUMMARY: join(cwd, 'elsewhere.md') };
  expect((await ftestHere(line, { cwd, environment: elsewhere })).stderr).toBe('');
  expect(existsSync(join(cwd, 'elsewhere.md'))).toBe(false);
});
