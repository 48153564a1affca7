/** Checks the GitHub action's metadata, and runs its script as a runner would. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { environmentOf, temporaryFolder } from '../../cli/testing/ftest.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const action = parse(readFileSync(join(root, 'action.yml'), 'utf8'));
const script = action.runs.steps.find(({ id }) => id === 'ftest');
const upload = action.runs.steps.at(-1);
const cwd = temporaryFolder();
const output = join(cwd, 'output');

/** Expands the expressions that the action uses. */
const inputs = (text: string, run: string, commands: Record<string, string>): string =>
  text
    .replace(/\$\{\{ inputs\.(test|harvest) \}\}/, (_, name) => commands[name] ?? '')
    .replace(/\$\{\{ inputs\.run \}\}/, run)
    .replace(/\$\{\{ github\.action_path \}\}/, root);

function runStep(run: string, folder = cwd, path = process.env.PATH, commands = {}) {
  rmSync(output, { force: true });
  const env = Object.fromEntries(
    Object.entries(script.env as Record<string, string>).map(([k, v]) => [k, inputs(v, run, commands)]),
  );
  // GitHub starts bash with these flags.
  const { status, stdout, stderr } = spawnSync('bash', ['--noprofile', '--norc', '-eo', 'pipefail', '-c', script.run], {
    cwd: folder,
    env: { ...environmentOf({}), ...env, PATH: path, GITHUB_OUTPUT: output },
    encoding: 'utf8',
  });
  return { status, stdout, stderr, output: readFileSync(output, 'utf8') };
}

test('is a well-formed composite action', () => {
  expect(Object.keys(action)).toEqual(['name', 'description', 'inputs', 'outputs', 'runs']);
  expect(action.runs.using).toBe('composite');
  for (const input of Object.values(action.inputs)) expect(input).toMatchObject({ description: expect.any(String) });
  for (const each of Object.values(action.outputs)) {
    expect(each).toEqual({ description: expect.any(String), value: expect.stringContaining(`steps.${script.id}.`) });
  }
  expect(script).toMatchObject({ run: expect.any(String), shell: 'bash' });
  expect(upload).toMatchObject({ uses: expect.stringMatching(/^actions\/upload-artifact@v\d+$/) });
});

test('runs the bundled ftest and outputs its exit code', () => {
  const ended = runStep('raft --time-limit 2\n--no-report --seed 1');
  expect([ended.status, ended.output], ended.stderr).toEqual([0, 'exit-code=0\n']);
  expect(ended.stdout).toContain('valid');
  const refused = runStep('raft $(touch made) --nodes 2.5');
  expect([refused.status, refused.output]).toEqual([254, 'exit-code=254\n']);
});

test.for([
  ['ftest', '1', 'explore', 'name=ftest\npath=CWD/store/\n'],
  ['ftest', '3', 'explore --store ../artifact/out', 'name=ftest-test-2\npath=CWD/out/\n'],
  ['mine', '3', 'explore --store=out -- --store other', 'name=mine\npath=CWD/out/\n'],
  ['ftest', '1', 'explore --store missing', 'name=ftest\n'],
])('names the artifact %s among %s jobs, and finds the store of %s', ([name, total, run, expected]) => {
  const folder = projectWith('artifact', { 'store/file': '', 'out/file': '' });
  const step = action.runs.steps.find(({ id }) => id === 'artifact');
  const given = { FTEST_RUN: run, FTEST_ARTIFACT: name, FTEST_JOB_INDEX: '2', FTEST_JOB_TOTAL: total };
  expect(Object.keys(step.env)).toEqual(Object.keys(given));
  rmSync(output, { force: true });
  const runner = { PATH: process.env.PATH, GITHUB_ACTION_PATH: root, GITHUB_JOB: 'test', GITHUB_OUTPUT: output };
  expect(spawnSync('bash', ['-c', step.run], { cwd: folder, env: { ...runner, ...given } }).status).toBe(0);
  expect(readFileSync(output, 'utf8')).toBe(expected.replace('CWD', folder));
});

/** Creates a project with the given executable files and returns its folder. */
function projectWith(name: string, files: Readonly<Record<string, string>>): string {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name, path)), { recursive: true });
    writeFileSync(join(cwd, name, path), text, { mode: 0o755 });
  }
  return join(cwd, name);
}

const bin = 'node_modules/.bin/ftest';
const invalid = `#!/usr/bin/env node
if (process.argv[2] !== '--version') console.log(process.argv.slice(2)), process.exit(1);`;
const judged = { status: 1, stdout: "[ 'a', '*', 'b' ]\n", output: 'exit-code=1\n' };

test('runs the ftest that npm installed', () => {
  expect(runStep('a *  b', projectWith('npm', { [bin]: invalid }))).toMatchObject(judged);
});

test.for(['test', 'harvest'])('passes the command of %s as one argument', (name) => {
  const folder = projectWith(name, { [bin]: invalid });
  const { stdout } = runStep('races shop', folder, undefined, { [name]: 'pytest -k "a b"' });
  expect(stdout).toBe(`[ 'races', 'shop', '--${name}', 'pytest -k "a b"' ]\n`);
});

test("runs pnpm's shell script, even from a package of a workspace", () => {
  const script = '#!/bin/sh\nexec node "$(dirname "$0")/../main.js" "$@"';
  const folder = projectWith('pnpm', { [bin]: script, 'node_modules/main.js': invalid, 'packages/a/file': '' });
  expect(runStep('a *  b', join(folder, 'packages/a'))).toMatchObject(judged);
});

test("runs ftest through Yarn in a Plug'n'Play project", () => {
  const yarn = '#!/bin/sh\n[ "$1" = bin ] || { shift 3; exec node main.js "$@"; }';
  const folder = projectWith('yarn', { '.pnp.cjs': '', 'main.js': invalid, 'tools/yarn': yarn });
  expect(runStep('a *  b', folder, `${folder}/tools:${process.env.PATH}`)).toMatchObject(judged);
});

test.for([
  ['cannot start', '#!/usr/bin/env node\nthrow new Error("broken")'],
  ['is killed', '#!/bin/sh\n[ "$1" = --version ] || kill -9 $$'],
])('an ftest that %s is a failure and not a verdict', ([name, text]) => {
  const ended = runStep('raft', projectWith(name as string, { [bin]: text as string }));
  expect(ended).toMatchObject({ status: 255, output: 'exit-code=255\n' });
});

test.for([0, 1])('a config that exits with %d is a failure and not a verdict', (code) => {
  const ended = runStep('raft', projectWith('exits', { 'ftest.config.js': `process.exit(${code});` }));
  expect(ended).toMatchObject({ status: 255, stderr: expect.stringContaining('before there was a verdict') });
});
