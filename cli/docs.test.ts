/** Holds the pages to the command line: runs their commands, those in containers as far as no container is needed. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { isThorough, sampled } from '../dev/testing/cases.ts';
import { once } from '../dev/testing/once.ts';
import { resolveTest } from '../harness/resolved-test.ts';
import { readTimedStep, writeTimedStep } from '../harness/schedule/step-words.ts';
import { commandNames } from '../library/command-names.ts';
import { createRegistry } from '../library/registry.ts';
import { realSystems } from '../targets/real/index.ts';
import { temporaryFolder } from './testing/ftest.ts';
import { ftestHere } from './testing/here.ts';
import { specOfCommand } from './testing/spec-of.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const page = (name: string): string => readFileSync(join(root, name), 'utf8');

/** A folder in which the docs' paths lead where they lead in the repository. */
const cwd = temporaryFolder();
symlinkSync(join(root, 'docs'), join(cwd, 'docs'));

const blocks = (text: string, language: string): string[] =>
  [...text.matchAll(new RegExp(`^\`\`\`${language}\n([\\s\\S]*?)^\`\`\`$`, 'gm'))].map((match) => match[1] as string);

const inTables = (text: string): string[] =>
  [...text.matchAll(/`(npx ftest [^`]+)`/g)].map(([, line]) => line as string);

/** The words of each ftest command in shell text, redirections left out. */
const ftestCommands = (shell: string): string[][] =>
  [...shell.matchAll(/\bnpx ftest ([^\n&|>]+)/g)].map((match) => (match[1] as string).trim().split(/\s+/));

const isForContainers = (words: readonly string[]): boolean =>
  words.includes('docker') || words[0] === 'clean' || realSystems.has(words[0]!);

/** The files of docs/your-own.md, in the order of the page: their first line says their name. */
const ownFiles = [...page('docs/your-own.md').matchAll(/^```(?:js|ts)\n\/\/ (\S+)\n([\s\S]*?)^```$/gm)].map(
  ([, name, code]) => ({ name: name as string, code: code as string }),
);
const [server, inContainers, inSimulator] = ownFiles as [OwnFile, OwnFile, OwnFile];

interface OwnFile {
  readonly name: string;
  readonly code: string;
}

function folderWith(name: string, ...files: readonly OwnFile[]): string {
  const folder = join(cwd, name);
  mkdirSync(folder);
  for (const file of files) writeFileSync(join(folder, file.name), file.code);
  return folder;
}

/** What a line ends with in `cwd`; several pages have the same. */
const endOf = once((line: string) => ftestHere(line.split(' '), { cwd }));

const ownStateMachine = folderWith('in-simulator', inSimulator);

describe('README.md', () => {
  const commands = blocks(page('README.md'), 'sh').flatMap(ftestCommands);

  test('has the two lines', () => {
    const lines = blocks(page('README.md'), 'sh').map((block) => block.trim());
    expect(lines).toContain('npm ci && npx ftest raft --nemesis partition');
    expect(lines).toContain('npm ci && npm test');
  });

  test.each([
    ['raft --nemesis partition', 0],
    ['raft --bug stale-read --nemesis partition --runs 100 --seed 1', 1],
    ['one-keeper --config docs/examples/one-keeper.ts --nemesis partition,kill', 0],
    ['check docs/examples/stale-read.jsonl', 1],
    ['check docs/examples/write-skew.jsonl --model serializable', 1],
  ])('ftest %s ends with %i', async (line, expected) => {
    expect(commands).toContainEqual(line.split(' '));
    const { code, stderr } = await endOf(line);
    expect(code, stderr).toBe(expected);
  });

  test('has no further command that nobody runs', () => {
    expect(commands).toHaveLength(5);
  });
});

describe('docs/testing.md', () => {
  const text = page('docs/testing.md');
  const [schedule = '', , inOrder = '', anyOrder = '', job = '', shards = ''] = blocks(text, 'yaml');

  test('has steps that can be read', () => {
    for (const part of [inOrder, anyOrder]) {
      const { steps } = parse(part);
      expect(steps.map((step) => writeTimedStep(readTimedStep(step, ['n1', 'n2', 'n3'])))).toEqual(steps);
    }
  });

  test('has jobs that GitHub can read', () => {
    const steps = [job, shards].flatMap((jobs) => Object.values(parse(jobs).jobs).map((each) => each.steps.length));
    expect(steps).toEqual([4, 4, 4]);
  });

  test('has the schedule that is an example too', () => {
    expect(schedule).toBe(page('docs/examples/old-leader.yaml'));
  });

  test('the job keeps the report of the run that fails', async () => {
    const folder = join(cwd, 'job');
    mkdirSync(folder);
    const [command] = ftestCommands(job);
    const soon = ['--bug', 'stale-read', '--seed', '1', '--time-limit', '5', '--nemesis-interval', '1'];
    const { code, stderr } = await ftestHere([...command!, ...soon], { cwd: folder });
    expect(code, stderr).toBe(1);
    const uploaded = /path: (\S+)/.exec(job)?.[1] as string;
    expect(existsSync(join(folder, uploaded, 'latest/index.html'))).toBe(true);
  });

  test('what the jobs of several machines upload is merged', async () => {
    const folder = join(cwd, 'shards');
    const short = ['--time-limit', '1', '--no-report'];
    for (const shard of ['1', '2', '3', '4']) {
      const steps = shards
        .replace(/\$\{\{ matrix\.shard }}/g, shard)
        .replace(/\$\{\{ github\.run_number }}/g, '7')
        .replace('--runs 4000', '--runs 4');
      const [command] = ftestCommands(steps);
      // Where another job downloads an artifact.
      const store = join(folder, 'shards', parse(steps).jobs.shards.steps.at(-1).with.name);
      const { code, stderr } = await ftestHere([...command!, ...short, '--store', store], { cwd });
      expect(code, stderr).toBe(0);
    }
    const merge = ftestCommands(shards).at(-1)!;
    const { code, stdout } = await ftestHere(merge, { cwd: folder });
    expect([code, stdout]).toEqual([0, expect.stringMatching(/^4 runs from seed 70000 to 70003, 4 valid/)]);
    expect(existsSync(join(folder, 'junit.xml'))).toBe(true);
  });
});

describe('docs/your-own.md', () => {
  test('has the state machine that is an example too', () => {
    expect(inSimulator.code).toBe(page('docs/examples/one-keeper.ts'));
  });

  // What init writes, init.test.ts runs.
  const lines = blocks(page('docs/your-own.md'), 'sh')
    .flatMap(ftestCommands)
    .filter(([name]) => name !== 'init');

  test.runIf(isThorough)('the state machine: its commands end as the page says', async () => {
    const codes = [];
    for (const line of lines.filter(([name]) => name !== 'late-store'))
      codes.push((await ftestHere(line, { cwd: ownStateMachine })).code);
    expect(codes).toEqual([0, 1, 0]);
  });

  test('the system in containers is known, and not run without containers', async () => {
    const folder = folderWith('in-containers', server, inContainers);
    expect(lines[0]?.[0]).toBe('late-store');
    const { code, stderr } = await ftestHere([...(lines[0] as string[]), '--runtime', 'sim'], { cwd: folder });
    expect([code, stderr]).toEqual([
      254,
      'ftest: late-store runs in containers or as processes only, not in the runtime sim: add --runtime docker, namespace or process\n',
    ]);
  });
});

describe.each([
  ['docs/testing.md', 4],
  ['docs/targets.md', 2],
  ['docs/docker.md', 0],
])('the commands of %s', (name, usual) => {
  // A command may need what those before it in the block have left.
  const commands = blocks(page(name), 'sh').map(ftestCommands);
  const here = commands.filter((lines) => lines.length > 0 && !lines.some(isForContainers));

  // On each commit some, and that all are understood.
  test.each(sampled(here, usual).map((lines) => [lines.map((words) => words.join(' '))]))(
    '%j end as they should',
    async (lines) => {
      for (const line of lines) {
        const { code, stderr } = await endOf(line);
        const isViolation = line.includes('--bug') && !line.startsWith('scorecard') && !line.includes('--expect');
        expect(code, stderr).toBe(isViolation ? 1 : 0);
      }
    },
  );

  test('are understood, also where what they need is not here', async () => {
    const lines = [...commands.flat(), ...inTables(page(name)).flatMap(ftestCommands)];
    const runs = lines.filter(([first]) => !commandNames.includes(first!));
    expect(runs.length).toBeGreaterThan(2);
    for (const [target, ...options] of runs) {
      const spec = await specOfCommand(target!, ...options);
      expect(() => resolveTest(spec, createRegistry()), `${target} ${options.join(' ')}`).not.toThrow();
    }
  });
});

test('no other page has commands', () => {
  const pages = readdirSync(join(root, 'docs')).filter((name) => name.endsWith('.md'));
  expect(pages.filter((name) => blocks(page(`docs/${name}`), 'sh').flatMap(ftestCommands).length > 0)).toEqual([
    // check-docs.test.ts runs these.
    'checking.md',
    'docker.md',
    // worker.test.ts runs such a worker.
    'fleet.md',
    'targets.md',
    'testing.md',
    'your-own.md',
  ]);
});

describe('docs/library.md', () => {
  const printed = [
    /^false the object is not linearizable|^false key "x" is not linearizable/,
    /^false$/m,
    /^true \{ invoke: /,
    /^false store\/schedules\/raft-/,
  ];

  test.each(blocks(page('docs/library.md'), 'js').map((code, i) => [i, code] as const))(
    'example %i runs',
    (i, code) => {
      const file = join(cwd, `example-${i}.mjs`);
      writeFileSync(
        file,
        code.replace("from 'ftest'", `from ${JSON.stringify(pathToFileURL(join(root, 'dist/index.js')))}`),
      );
      expect(execFileSync(process.execPath, [file], { cwd, encoding: 'utf8' })).toMatch(printed[i]!);
    },
  );
});

describe('docs/HACKING.md', () => {
  test('names only scripts that package.json has', () => {
    const scripts = Object.keys(JSON.parse(page('package.json')).scripts);
    for (const match of page('docs/HACKING.md').matchAll(/npm run ([a-z]+)/g)) expect(scripts).toContain(match[1]);
  });
});

describe('--help', () => {
  test('names every command and no option that does not exist', async () => {
    const { stdout, code } = await ftestHere(['--help']);
    expect(code).toBe(0);
    for (const command of commandNames.filter((name) => name !== 'test' && name !== 'help'))
      expect(stdout).toMatch(new RegExp(`^  ${command} `, 'm'));
    expect(stdout).toContain('--config <file>');
  });
});

describe('ftest list', () => {
  test('shows everything that the registry has', async () => {
    const { stdout, code } = await ftestHere(['list']);
    const { targets, workloads, nemeses } = createRegistry();
    for (const name of [...targets.keys(), ...workloads.keys(), ...nemeses.keys()]) expect(stdout).toContain(name);
    for (const { bugs } of targets.values()) for (const { name } of bugs) expect(stdout).toContain(name);
    expect(code).toBe(0);
  });

  test('gives the same as JSON, one kind or all', async () => {
    const all = JSON.parse((await ftestHere(['list', '--json'])).stdout);
    expect(Object.keys(all)).toEqual(['targets', 'workloads', 'nemeses', 'promises', 'bugs', 'marks', 'models']);
    expect(all.targets.map(({ name }: { name: string }) => name)).toContain('raft');
    const bugs = JSON.parse((await ftestHere(['list', 'bugs', '--json'])).stdout);
    expect(bugs).toEqual({ bugs: all.bugs });
    expect(bugs.bugs[0]).toMatchObject({
      target: 'raft',
      name: expect.any(String),
      source: expect.any(String),
      summary: expect.any(String),
    });
  });
});
