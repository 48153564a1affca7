import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { temporaryFolder } from '../testing/ftest.ts';
import { ftestHere } from '../testing/here.ts';

const cwd = temporaryFolder();

/** Creates a folder with the given schedules. */
function folderOf(name: string, schedules: Readonly<Record<string, string>>): string {
  mkdirSync(join(cwd, name));
  for (const [file, text] of Object.entries(schedules)) writeFileSync(join(cwd, name, file), text);
  return name;
}

/** A schedule that shows a stale read if the seed makes n1 the first leader. */
const staleRead = (seed: number, bug = '  bug: stale-read\n'): string => `ftest-schedule: 1
test:
  target: raft
  nodes: 3
  seed: ${seed}
${bug}faults:
  - at 1 s isolate n1
ops:
  - at 0.9 s client 0 write 1 of 0
  - at 2 s client 1 write 2 of 0
  - at 2.5 s client 0 read of 0
`;

describe('ftest replay of a folder of schedules', () => {
  test('reports which violations reproduce, trying other seeds if necessary', async () => {
    writeFileSync(join(cwd, 'any.yaml'), staleRead(1));
    const all = ['raft', '--schedule', 'any.yaml', '--runs', '30', '--keep-going', '--json', '--quiet', '--no-report'];
    const { failedRuns } = JSON.parse((await ftestHere(all, { cwd, oneCore: true })).stdout);
    const seeds = failedRuns.map(({ seed }: { readonly seed: number }) => seed) as number[];
    const showing = seeds[0]!;
    // A seed that passes, but is followed by a failing one within the next hundred.
    const moved = showing + 1 + [...seeds.keys()].findIndex((i) => !seeds.includes(showing + 1 + i));
    const next = seeds.find((seed) => seed > moved);
    const folder = folderOf('findings', {
      'a.yaml': staleRead(showing),
      'b.yaml': staleRead(moved),
      'c.yaml': staleRead(showing, ''),
      'notes.md': 'Not a schedule.',
    });
    const { code, stdout } = await ftestHere(['replay', folder], { cwd });
    expect(code, stdout).toBe(1);
    expect(stdout).toMatch(/^findings\/a\.yaml: reproduced: linearizable: /);
    expect(stdout).toMatch(
      new RegExp(
        `^findings/b\\.yaml: reproduced: .*\\n  (npx ftest raft .*--schedule findings/b.yaml .*--seed ${next})$`,
        'm',
      ),
    );
    expect(stdout).toMatch(/^findings\/c\.yaml: not reproduced, in 101 runs$/m);
    expect(stdout).toMatch(/^3 findings: 2 reproduced, 1 not reproduced, 0 unknown$/m);

    rmSync(join(cwd, folder, 'a.yaml'));
    rmSync(join(cwd, folder, 'b.yaml'));
    const fixed = await ftestHere(['replay', folder, '--json'], { cwd, oneCore: true });
    expect([fixed.code, JSON.parse(fixed.stdout)]).toMatchObject([
      0,
      { valid: true, findings: [{ file: 'findings/c.yaml', valid: true, runs: 101, violation: null }] },
    ]);
  });

  test('detects nodes that throw and nodes that are nondeterministic', async () => {
    const target = (name: string, step: string): string => `{ name: '${name}', summary: '', sources: [],
      services: ['echo'], defaultWorkload: 'echo', configure: () => ({}), create: () => ({}),
      describe: () => ({ role: 'node', primary: false, term: 0 }), bugs: [], invariants: [], promises: [], marks: {},
      step(_, { message }) {
        if (message?.body.type !== 'echo') return [];
        const { src, body } = message;
        const answer = { type: 'send', to: src, body: { type: 'echo_ok', in_reply_to: body.msg_id, echo: body.echo } };
        ${step}
      } }`;
    const throwing = target('throwing', "throw new Error('no such key');");
    const moody = target(
      'moody',
      "return Math.random() < 0.5 ? [answer] : [{ type: 'put', key: 'x', value: 1 }, { type: 'sync' }, answer];",
    );
    writeFileSync(join(cwd, 'own.js'), `export default { targets: [${throwing}, ${moody}] };`);
    const schedule = (name: string): string =>
      `ftest-schedule: 1\ntest:\n  target: ${name}\n  config: own.js\n  time-limit: 1\n  seed: 1\n`;
    const folder = folderOf('own', { 'a.yaml': schedule('throwing'), 'b.yaml': schedule('moody') });
    const { code, stdout, stderr } = await ftestHere(['replay', folder], { cwd, oneCore: true });
    expect(code, stderr).toBe(1);
    expect(stdout).toMatch(/^own\/a\.yaml: reproduced: nodes: .*no such key/);
    expect(stdout).toMatch(/^own\/b\.yaml: reproduced: determinism: /m);
  });

  test('passes steps that serve no op only if they were saved for an invariant', async () => {
    const idle = `ftest-schedule: 1
test: { target: raft, nodes: 3, op-timeout: 0.1, seed: 1 }
faults: [at 0 s any-order]
ops: [at 0.01 s client 0 read of 0]
steps: [at 0.02 s deliver n1>n2 renamed]
`;
    const folder = folderOf('idle', { 'raft-invariants-1.yaml': idle, 'raft-linearizable-1.yaml': idle });
    const { stdout, stderr } = await ftestHere(['replay', folder, '--json'], { cwd, oneCore: true });
    expect(JSON.parse(stdout).findings.map(({ valid }) => valid)).toEqual([true, 'unknown']);
    expect(stderr).toMatch(/the run with the stored seed is unknown: no .*succeeded/);
  });

  test('reports invalid schedules with their locations, and runs the rest', async () => {
    const folder = folderOf('refused', {
      'a.yaml': 'ftest-schedule: 2\n',
      'b.yaml': 'ftest-schedule: 1\ntest:\n  target: raft\n  nods: 3\n',
      'c.yaml': 'ftest-schedule: 1\ntest:\n  nodes: 3\n',
      'd.yaml': 'ftest-schedule: 1\ntest:\n  target: echo\n  runtime: external\n',
      'e.yaml': 'ftest-schedule: 1\ntest:\n  target: echo\n  time-limit: 1\n  seed: 1\n',
    });
    const { code, stdout } = await ftestHere(['replay', folder], { cwd, oneCore: true });
    expect(code).toBe(254);
    expect(stdout.split('\n')).toEqual([
      mentioning('refused/a.yaml:1:17:', 'format 1'),
      mentioning('refused/b.yaml:4:9:', '"nods"', 'nodes?'),
      mentioning('refused/c.yaml', 'target: raft'),
      mentioning('refused/d.yaml', 'external'),
      mentioning('refused/e.yaml', 'not reproduced', '101 runs'),
      mentioning('5 findings', '0 reproduced', '1 not reproduced', '4 unknown'),
      '',
    ]);
  });
});
