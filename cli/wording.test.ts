/** Snapshots of the text that users see most often. Other tests assert on codes and fields instead of wording. */
import { describe, expect, test } from 'vitest';
import { commandNames } from '../engine/command-names.ts';
import { optionsOf } from '../engine/options/table.ts';
import { createRegistry } from '../engine/registry.ts';
import { temporaryFolder } from './testing/ftest.ts';
import { ftestHere } from './testing/here.ts';

const cwd = temporaryFolder();
const run = (line) => ftestHere(line.split(' '), { cwd });

/** Removes wall-clock times. */
const stable = (text) => text.replace(/ in [\d.,]+ m?s\b/g, ' in TIME').replace(/\d{8}T[\d.]+Z/g, 'DATE');

test.each([
  '--help',
  'races --help',
  'list targets raft',
  'raft --nemesis partition --time-limit 10 --seed 1',
  'raft --bug stale-read --nemesis partition --seed 2',
])('the output of ftest %s', async (line) => {
  expect(stable((await run(line)).stdout)).toMatchSnapshot();
});

test('common errors', async () => {
  const lines = [
    'rafft',
    'raft --faults partition',
    'raft --duration 10',
    'raft --timeout 10',
    'raft --cold-start=false',
    'raft --nemesis crash',
    'raft --nemesis partition kill',
    'raft --kill primaries',
    'raft --time-limit soon',
    'raft --bug stale',
    'cockroachdb --runtime process',
    'minimize store/latest',
    'check missing.edn',
    'replay missing',
  ];
  const transcript = [];
  for (const line of lines) {
    const { code, errorCode, stderr } = await run(line);
    transcript.push(`$ ftest ${line}\n${stderr}(${code}, ${errorCode})`);
  }
  expect(transcript.join('\n\n')).toMatchSnapshot();
});

describe('help and listings', () => {
  test('--help names every command within 50 lines', async () => {
    const { stdout } = await run('--help');
    expect(stdout.split('\n').length).toBeLessThanOrEqual(50);
    for (const name of commandNames.filter((each) => each !== 'help')) expect(stdout).toContain(`\n  ${name} `);
  });

  test.each([...commandNames.filter((each) => each !== 'help'), 'test --bin x'])(
    '%s --help fits on a screen, and --help-all has every option',
    async (line) => {
      const [short, all] = [await run(`${line} --help`), await run(`${line} --help-all`)];
      expect([short.code, all.code]).toEqual([0, 0]);
      expect(short.stdout.split('\n').length).toBeLessThanOrEqual(40);
      for (const { flags, help } of optionsOf(line.includes('--bin') ? 'bin' : line)) {
        if (help !== undefined) expect(all.stdout).toContain(flags);
      }
    },
  );

  test('list has one line for each target, workload, nemesis, and bug', async () => {
    const { targets, workloads, nemeses } = createRegistry();
    const bugs = [...targets.values()].flatMap((target) => target.bugs.map(({ name }) => name));
    for (const [kind, names] of Object.entries({ targets, workloads, nemeses, bugs })) {
      const lines = (await run(`list ${kind}`)).stdout.split('\n');
      const listed = lines.flatMap((line) => /^ *(\S+) {2}/.exec(line)?.[1] ?? []);
      expect(listed.sort()).toEqual((Array.isArray(names) ? names : [...names.keys()]).sort());
      expect(lines.filter((line) => line.length > 80 || /^ {3}/.test(line))).toEqual([]);
    }
  });

  test('list --json keeps its released field names', async () => {
    const all = JSON.parse((await run('list --json')).stdout);
    expect(Object.keys(all)).toEqual([
      'targets',
      'workloads',
      'nemeses',
      'guarantees',
      'bugs',
      'coveragePoints',
      'models',
      'promises',
      'marks',
    ]);
    expect(JSON.parse((await run('list coverage --json')).stdout)).toEqual({
      coveragePoints: all.marks,
      marks: all.marks,
    });
    expect(Object.keys(all.bugs[0])).toEqual(['name', 'target', 'source', 'summary']);
  });
});
