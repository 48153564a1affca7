/** Follows the manual as a reader would: creates its files, runs its commands, and compares their output. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';
import { specOfCommand } from '../../cli/testing/spec-of.ts';
import { commandNames } from '../../engine/command-names.ts';
import { createRegistry } from '../../engine/registry.ts';
import { resolveTest } from '../../harness/run/resolved-test.ts';
import { readTimedStep, writeTimedStep } from '../../harness/schedule/step-syntax.ts';
import { canSimulate } from '../../targets/real/databases/testing/target.ts';
import { realSystems } from '../../targets/real/index.ts';
import { sampled } from '../testing/cases.ts';
import { applyBlock, codeBlocks } from '../testing/code-blocks.ts';
import { pages, readPage, root } from './pages.ts';

const appTutorial = 'docs/tutorial-app.md';
const scratch = temporaryFolder();
let folders = 0;

/** Creates a folder in which the manual's paths resolve as they do in the repository. */
function newFolder() {
  const folder = join(scratch, String(folders++));
  mkdirSync(folder);
  symlinkSync(join(root, 'docs'), join(folder, 'docs'));
  mkdirSync(join(folder, 'node_modules'));
  for (const path of ['node_modules/express', 'node_modules/pg']) symlinkSync(join(root, path), join(folder, path));
  return folder;
}

/** Gives a folder a new path, so that its edited modules are loaded again instead of coming from Node's cache. */
function moveFolder(folder) {
  const moved = join(scratch, String(folders++));
  renameSync(folder, moved);
  return moved;
}

/** The arguments of each ftest command in shell text, without redirections and comments. */
const commandsIn = (shell) =>
  [...shell.matchAll(/\bnpx ftest ([^\n&|>#]+)/g)].map(([, line]) => line.trim().split(/\s+/));

const blocksIn = (page, language) => codeBlocks(page).filter((block) => block.language === language);

/** docker-docs.real-time.test.ts runs late-store. */
const needsServers = (words) =>
  words.some((word) => ['docker', 'namespace', 'late-store', '--compose', '--image', '--program-dir'].includes(word)) ||
  realSystems.has(words[words[0] === 'explore' ? 1 : 0]);

const isRunnable = ({ language, text }) =>
  language === 'sh' && commandsIn(text).length > 0 && !commandsIn(text).some(needsServers);

/** Removes line wrapping and wall-clock times. */
const normalized = (text) =>
  text
    .replace(/\s+/g, ' ')
    .replace(/ in \d+ ms/g, '')
    .trim();

async function follow(page) {
  let cwd = newFolder();
  if (page === appTutorial)
    writeFileSync(join(cwd, 'package.json'), '{ "dependencies": { "express": "*", "pg": "*" } }');
  let output: string | undefined;
  for (const block of codeBlocks(page)) {
    const where = `${page}:${block.line}`;
    if (block.language === 'diff') cwd = moveFolder(cwd);
    if (block.file !== undefined) {
      const path = join(cwd, block.file);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, applyBlock(block, existsSync(path) ? readFileSync(path, 'utf8') : ''));
    } else if (block.language === 'text' && block.followsBlock && output !== undefined) {
      for (const part of block.text.split('…')) expect(normalized(output), where).toContain(normalized(part));
    }
    output = undefined;
    for (const line of isRunnable(block) ? block.text.trim().split('\n') : []) {
      const [, from, to] = /^cp -r (\S+) (\S+)$/.exec(line) ?? [];
      if (from !== undefined) {
        cpSync(join(cwd, from), join(cwd, to), { recursive: true });
        continue;
      }
      const { code, stdout, stderr } = await ftestHere(commandsIn(line)[0], { cwd, oneCore: true });
      expect(code, `${where}: ${line}\n${stdout}${stderr}`).toBe(Number(/# exits with (\d+)/.exec(line)?.[1] ?? 0));
      output = stdout;
    }
  }
  return cwd;
}

const runnable = pages().filter((page) => page !== appTutorial && codeBlocks(page).some(isRunnable));
const always = ['README.md', 'docs/guides/checking-histories.md'];
const others = runnable.filter((page) => ![...always, 'docs/tutorial.md'].includes(page));

test.each([...always, ...sampled(others, 3)])('the commands of %s end as it says', follow);

test.skipIf(!canSimulate)(`the commands of ${appTutorial} end as it says`, () => follow(appTutorial));

test('every step of the tutorial works, including its CI job', async () => {
  const cwd = await follow('docs/tutorial.md');
  const workflow = readFileSync(join(cwd, '.github/workflows/ftest.yml'), 'utf8');
  expect(parse(workflow).jobs.ftest.steps).toHaveLength(5);
  // The tutorial has just run both commands, with a limit on rounds instead of time.
  expect(commandsIn(workflow)).toEqual([
    ['replay', 'findings'],
    ['explore', 'replicas', '--for', '5m'],
  ]);
});

test('every command that runs a built-in target is accepted, even if its server is missing', async () => {
  const registry = createRegistry();
  const commands = pages().flatMap((page) => blocksIn(page, 'sh').flatMap(({ text }) => commandsIn(text)));
  const custom = ['late-store', 'replicas', 'my-protocol', 'my-counter', 'wallet', 'one-keeper', '--compose'];
  const runs = commands.filter(
    (words) => ![...commandNames, ...custom].includes(words[0]) && !words.includes('--config'),
  );
  expect(runs.length).toBeGreaterThan(50);
  for (const [target, ...options] of runs) {
    // The folder of a release need not exist either, and an image must not be pulled.
    const words = options.filter(
      (word, i) => ![word, options[i - 1]].some((each) => /^--(?:program-dir|image)$/.test(each)),
    );
    const spec = await specOfCommand(target, ...words);
    expect(() => resolveTest(spec, registry), `${target} ${options.join(' ')}`).not.toThrow();
  }
});

test('the README starts with the two commands', () => {
  const lines = blocksIn('README.md', 'sh').map(({ text }) => text.trim());
  expect(lines).toEqual(expect.arrayContaining(['npm ci && npx ftest raft --nemesis partition', 'npm ci && npm test']));
});

test('the schedules in the reference are valid', () => {
  const [schedule, ...others] = blocksIn('docs/reference/schedule-format.md', 'yaml');
  expect(schedule.text).toBe(readPage('docs/examples/old-leader.yaml'));
  const steps = others.flatMap(({ text }) => parse(text).steps ?? []);
  expect(steps).not.toEqual([]);
  expect(steps.map((step) => writeTimedStep(readTimedStep(step, ['n1', 'n2', 'n3'])))).toEqual(steps);
});

describe('CI jobs', () => {
  test('a failing job uploads its report', async () => {
    const { text } = blocksIn('docs/guides/ci.md', 'yaml').find((block) => block.text.startsWith('jobs:'));
    const cwd = newFolder();
    const failing = ['--bug', 'stale-read', '--seed', '1', '--time-limit', '5', '--nemesis-interval', '1'];
    const { code, stderr } = await ftestHere([...commandsIn(text)[0], ...failing], { cwd });
    expect(code, stderr).toBe(1);
    expect(existsSync(join(cwd, parse(text).jobs.ftest.steps.at(-1).with.path, 'latest/index.html'))).toBe(true);
  });

  test('the artifacts of sharded jobs can be merged', async () => {
    const [{ text }] = blocksIn('docs/guides/many-machines.md', 'yaml');
    const cwd = newFolder();
    for (const shard of ['1', '2', '3', '4']) {
      const job = text
        .replace(/\$\{\{ matrix\.shard }}/g, shard)
        .replace(/\$\{\{ github\.run_number }}/g, '7')
        .replace('--runs 4000', '--runs 4');
      const store = join('shards', parse(job).jobs.shards.steps.at(-1).with.name);
      const { code, stderr } = await ftestHere([...commandsIn(job)[0], '--time-limit', '1', '--store', store], { cwd });
      expect(code, stderr).toBe(0);
    }
    const { stdout } = await ftestHere([...commandsIn(text).at(-1), '--json'], { cwd });
    expect(JSON.parse(stdout)).toMatchObject({ valid: true, runs: 4, seeds: [{ first: 70000, last: 70003 }] });
    expect(existsSync(join(cwd, 'junit.xml'))).toBe(true);
  });
});

test.each([
  ['docs/guides/library.md', 0, /^true \{ invoke: /],
  ['docs/guides/library.md', 1, /^false .*linearizable/],
  ['docs/guides/custom-workloads.md', 0, /^false$/m],
])('the script in %s, number %i, runs', (page, index, printed) => {
  const cwd = newFolder();
  const library = JSON.stringify(pathToFileURL(join(root, 'dist/index.js')));
  writeFileSync(join(cwd, 'script.mjs'), blocksIn(page, 'js')[index].text.replace("'ftest'", library));
  expect(execFileSync(process.execPath, ['script.mjs'], { cwd, encoding: 'utf8' })).toMatch(printed);
});
