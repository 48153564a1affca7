import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { ftest, temporaryFolder } from '../../testing/ftest.ts';
import { ftestHere, rejection } from '../../testing/here.ts';

const cwd = temporaryFolder();
const line = (process: number, type: string, f: string, value: unknown): string =>
  `${JSON.stringify({ process, type, f, value })}\n`;
const done = (process: number, f: string, asked: unknown, answer = asked): string =>
  line(process, 'invoke', f, asked) + line(process, 'ok', f, answer);

test('reports a violation while the history is still being written', async () => {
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
  expect(stdout).toMatch(/read 1999 .*overwritten/);
  // The point at which the checked prefix is discarded depends on timing.
  expect(stdout).toMatch(/initial value .* is \d+/);
});

test('follows a stored run or stdin to its end', async () => {
  await ftestHere(['raft', '--seed', '1', '--time-limit', '5', '--nemesis', 'kill', '--no-report'], { cwd });
  const run = await ftestHere(['check', 'store/latest', '--follow', '--json'], { cwd });
  expect([run.code, JSON.parse(run.stdout)]).toMatchObject([0, { valid: true, undecided: 0, failure: null }]);
  const { code, stdout } = await ftestHere(['check', '-', '--follow'], { cwd, input: done(0, 'read', null, 7) });
  expect([code, stdout]).toEqual([1, expect.stringMatching(/^-: INVALID, 1 op on 1 register\n.*7/)]);
});

test('checks an unterminated last line, and is unknown if no op succeeded', async () => {
  const wrong = await ftestHere(['check', '-', '--follow'], { cwd, input: done(0, 'read', null, 7).trimEnd() });
  expect([wrong.code, wrong.stdout]).toEqual([1, expect.stringContaining('INVALID')]);
  const nothing = await ftestHere(['check', '-', '--follow'], { cwd, input: line(0, 'invoke', 'write', 1) });
  expect([nothing.code, nothing.stdout]).toEqual([2, mentioning('unknown', 'succeeded')]);
});

test.each([
  ['--nil-is-unknown', 'conflict'],
  ['--model sequential', 'conflict'],
  ['--sequential-keys', 'conflict'],
  ['--initial {"x":0}', 'unsupported'],
] as const)('rejects %s', async (options, errorCode) => {
  const args = options.split(' ');
  expect(await ftestHere(['check', '-', '--follow', ...args], { cwd })).toMatchObject(
    rejection(errorCode, '--follow', args[0]!),
  );
});

test('rejects unsupported ops and formats with their line', async () => {
  for (const [input, why] of [
    [done(0, 'txn', [['r', 1, null]]), 'txn'],
    ['{:process 0, :type :invoke, :f :read}\n', 'JSON'],
  ]) {
    const { code, stderr } = await ftestHere(['check', '-', '--follow'], {
      cwd,
      input: `${done(0, 'read', null)}${input}`,
    });
    expect([code, stderr]).toEqual([254, mentioning('-:3:', '--follow', why!)]);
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
