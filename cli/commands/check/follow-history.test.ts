import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ftest, temporaryFolder } from '../../testing/ftest.ts';
import { ftestHere } from '../../testing/here.ts';

const cwd = temporaryFolder();
const line = (process: number, type: string, f: string, value: unknown): string =>
  `${JSON.stringify({ process, type, f, value })}\n`;
const done = (process: number, f: string, asked: unknown, answer = asked): string =>
  line(process, 'invoke', f, asked) + line(process, 'ok', f, answer);

test('a violation is told while the history is still written', async () => {
  const file = join(cwd, 'growing.jsonl');
  writeFileSync(
    file,
    Array.from({ length: 2000 }, (_, i) => done(i % 3, 'write', i) + done(0, 'read', null, i)).join(''),
  );
  let hasGrown = false;
  const { code, stdout } = await ftest(['check', 'growing.jsonl', '--follow'], {
    cwd,
    onStderr(text) {
      if (hasGrown || !text.includes('valid so far')) return;
      hasGrown = true;
      appendFileSync(file, done(1, 'write', 'new') + done(2, 'read', null, 1999) + done(2, 'write', 'never judged'));
    },
  });
  expect(code).toBe(1);
  expect(stdout).toMatch(/^growing\.jsonl: INVALID, 4,00\d ops on 1 register\n/);
  expect(stdout).toContain('Before these ops it held 1999, which is called its initial value here.');
});

test('the history of a run is followed to its end, and standard input too', async () => {
  await ftestHere(['raft', '--seed', '1', '--time-limit', '5', '--nemesis', 'kill', '--no-report'], { cwd });
  const run = await ftestHere(['check', 'store/latest', '--follow', '--json'], { cwd });
  expect([run.code, JSON.parse(run.stdout)]).toMatchObject([0, { valid: true, undecided: 0, failure: null }]);
  const { code, stdout } = await ftestHere(['check', '-', '--follow'], { cwd, input: done(0, 'read', null, 7) });
  expect([code, stdout]).toEqual([1, expect.stringMatching(/^-: INVALID, 1 op on 1 register\n.*7/)]);
});

test('the last line counts without its end, and nothing that succeeded is no verdict', async () => {
  const wrong = await ftestHere(['check', '-', '--follow'], { cwd, input: done(0, 'read', null, 7).trimEnd() });
  expect([wrong.code, wrong.stdout]).toEqual([1, expect.stringContaining('INVALID')]);
  const nothing = await ftestHere(['check', '-', '--follow'], { cwd, input: line(0, 'invoke', 'write', 1) });
  expect([nothing.code, nothing.stdout]).toEqual([2, expect.stringContaining('no op of a client has succeeded')]);
});

test.each([
  ['--nil-is-unknown', 'cannot heed --nil-is-unknown'],
  ['--model sequential', 'cannot heed --model'],
  ['--sequential-keys', 'cannot heed --sequential-keys'],
  ['--initial {"x":0}', 'takes one first value for all registers'],
])('%s is refused', async (options, why) => {
  const { code, stderr } = await ftestHere(['check', '-', '--follow', ...options.split(' ')], { cwd, input: '' });
  expect([code, stderr]).toEqual([254, expect.stringContaining(why)]);
});

test('what cannot be followed is refused with its line', async () => {
  for (const [input, why] of [
    [done(0, 'txn', [['r', 1, null]]), 'judges registers, whose ops are read, write, and cas, not txn'],
    ['{:process 0, :type :invoke, :f :read}\n', 'reads ops as JSON lines'],
  ]) {
    const { code, stderr } = await ftestHere(['check', '-', '--follow'], {
      cwd,
      input: `${done(0, 'read', null)}${input}`,
    });
    expect([code, stderr]).toEqual([254, expect.stringContaining(`ftest: -:3: --follow ${why}`)]);
  }
});

test.each([
  ['keys in values', done(0, 'write', [1, 5]) + done(0, 'write', [2, 6]) + done(1, 'read', [1, null], [1, 5]), 0],
  ['a cas answered with false', done(0, 'write', 5) + done(1, 'cas', [7, 8], false) + done(1, 'read', null, 5), 0],
  ['other names', done(0, 'SET', 5, 'OK') + done(1, 'GET', null, 6), 1],
  ['a completion of another op', line(0, 'invoke', 'write', 1) + line(0, 'ok', 'read', 1), 254],
  ['values in another field', done(0, 'write', 1).replaceAll('value', 'val'), 2],
])('check and check --follow agree on %s', async (_, input, code) => {
  for (const args of [[], ['--follow']])
    expect((await ftestHere(['check', '-', ...args], { cwd, input })).code).toBe(code);
});
