/** The files that `ftest init` writes must work unedited with the command that it prints. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { markUneditedTemplates } from '../../../engine/config/unedited-templates.ts';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { templateWarnings } from '../../../harness/run/template-warnings.ts';
import { withEnoughTime } from '../../testing/enough-time.ts';
import { temporaryFolder } from '../../testing/ftest.ts';
import { ftestHere, rejection } from '../../testing/here.ts';
import { askFor } from './init-questions.ts';

const root = temporaryFolder();
const job = '.github/workflows/ftest.yml';

function folderWith(name: string, files: Readonly<Record<string, string>> = {}): string {
  const folder = join(root, name);
  mkdirSync(folder);
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text);
  return folder;
}

/** Returns the arguments of the last `npx ftest` command that init printed. */
const printedCommand = (stdout: string): string[] => /\bnpx ftest (.+)\n$/.exec(stdout)![1]!.split(' ');

test('the generated state machine passes the printed command', async () => {
  const cwd = folderWith('state-machine');
  const { code, stdout, stderr } = await ftestHere(['init'], { cwd });
  expect(code, stderr).toBe(0);
  expect(stdout).toMatch(/^Defaults.*\n {2}--kind state-machine$/m);
  const run = await ftestHere([...printedCommand(stdout), '--seed', '1'], { cwd });
  expect([run.code, run.stdout], run.stderr).toEqual([0, expect.stringMatching(/^valid[\s\S]*my-protocol/)]);
  expect(stdout).toEqual(mentioning('toy protocol', '--kind cluster'));
  expect(run.stdout).toContain('unedited template');
  const search = await ftestHere(
    ['explore', 'my-protocol', '--nemesis', 'pause', '--time-limit', '1', '--rounds', '1', '--seed', '1'],
    { cwd, oneCore: true },
  );
  expect(search.stdout).toContain('unedited template');
});

test.each([
  ['state-machine', 'targets', 'nodeIds[0]'],
  ['app', 'workloads', '5000'],
])('the template of the kind %s has a warning until its code changes', async (kind, part, code) => {
  const cwd = folderWith(`template-${kind}`);
  await ftestHere(['init', '--kind', kind], { cwd });
  const text = readFileSync(join(cwd, 'ftest.config.ts'), 'utf8');
  const warningsOf = (edited) => {
    const defined = {};
    markUneditedTemplates({ [part]: [defined] }, edited);
    return templateWarnings(defined);
  };
  expect(warningsOf(text.replaceAll("'", '"'))).toHaveLength(1);
  expect(warningsOf(text.replace(code, 'mine'))).toEqual([]);
});

test('the generated service config passes the printed command', async () => {
  const cwd = folderWith('service');
  const server = fileURLToPath(new URL('../../testing/http-register.js', import.meta.url));
  const command = `${shellWord(process.execPath)} ${shellWord(server)}`;
  const { code, stdout, stderr } = await ftestHere(['init', '--command', command, '--port', '7001'], { cwd });
  expect(code, stderr).toBe(0);
  expect(stdout).not.toContain('Defaults');
  const line = [...printedCommand(stdout), '--time-limit', '2', '--op-timeout', '1', '--settle', '0.5', '--no-report'];
  const passed = /my-service.*✓ linearizable.*✓ recovery/s;
  // So short a run is unknown if one of its faults was not injected in time.
  const isEnough = ({ code, stdout }) => code !== 2 || passed.test(stdout);
  const run = await withEnoughTime(line, (args) => ftestHere(args, { cwd }), isEnough);
  expect([0, 2], run.stderr).toContain(run.code);
  expect(run.stdout).toMatch(passed);
});

test.each(['ftest.config.ts', 'ftest.config.mjs', 'faults.test.ts'])('does not overwrite %s', async (name) => {
  const cwd = folderWith(`with-${name}`, { [name]: 'mine' });
  expect(await ftestHere(['init'], { cwd })).toMatchObject(rejection('conflict', name));
  expect(readdirSync(cwd)).toEqual([name]);
  expect(readFileSync(join(cwd, name), 'utf8')).toBe('mine');
});

test('writes nothing if a folder cannot be created', async () => {
  const cwd = folderWith('no-folder', { '.github': '' });
  expect(await ftestHere(['init'], { cwd })).toMatchObject(rejection('file-access', job, 'ENOTDIR'));
  expect(readdirSync(cwd)).toEqual(['.github']);
});

test('the workflow uses npm ci only if there is a lock file', async () => {
  const packages = { 'package.json': '{ "devDependencies": { "ftest": "*", "vitest": "*" } }' };
  const steps: string[] = [];
  for (const [name, files] of Object.entries({ open: {}, locked: { 'package-lock.json': '{}' } })) {
    const cwd = folderWith(name, { ...packages, ...files });
    const { stdout } = await ftestHere(['init'], { cwd });
    expect(stdout).not.toContain('needs');
    steps.push(parse(readFileSync(join(cwd, job), 'utf8')).jobs.ftest.steps[1].run);
  }
  expect(steps).toEqual(['npm install', 'npm ci']);
});

test('rejects service options for a state machine', async () => {
  expect(await ftestHere(['init', '--kind', 'state-machine', '--port', '80'], { cwd: root })).toMatchObject(
    rejection('conflict', '--port', 'service'),
  );
});

/** Answers each prompt with the next line, and closes the input when the lines run out. */
async function answered(given: Parameters<typeof askFor>[0], ...lines: readonly string[]) {
  const [input, output] = [new PassThrough(), new PassThrough({ encoding: 'utf8' })];
  const left = [...lines];
  let said = '';
  output.on('data', (text: string) => {
    said += text;
    if (!text.endsWith('] ')) return;
    const line = left.shift();
    if (line === undefined) input.end();
    else input.write(`${line}\n`);
  });
  const usual = { kind: 'state-machine', command: './a', port: 8080 } as const;
  return { system: await askFor(given, usual, { input, output }), said };
}

test('asks at most three questions, and repeats one after an invalid answer', async () => {
  const { system, said } = await answered({}, '1', 'node a.js', 'http', '');
  expect(system).toEqual({ kind: 'service', command: 'node a.js', port: 8080 });
  expect(said).toEqual(mentioning('--port', '1 to 65535', '"http"'));
  expect((await answered({}, '')).system).toEqual({ kind: 'state-machine' });
  expect((await answered({ kind: 'service', port: 1 }, './b')).system).toMatchObject({ command: './b', port: 1 });
});

test('is cancelled if the input ends early', async () => {
  await expect(answered({}, '1')).rejects.toThrow('cancelled');
});
