import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { CommandOutput } from './command-output.ts';

const repeated = (text) => Array.from({ length: 40 }, (_, i) => `${text} ${i}`);

function messageOf(stderr, stdout, folder = folderWith({})) {
  const output = new CommandOutput(folder);
  for (const line of stderr) output.add(line, true);
  for (const line of stdout) output.add(line);
  return output.failure(['migrate'], 'exited with code 1').message;
}

test.for([
  ['buffered progress', ['no colour'], repeated('step')],
  ['a stack', ['PG::UndefinedColumn: ERROR: no colour', ...repeated('\tfrom a.rb'), 'Tasks: TOP'], []],
  ['more of stdout', [], ['Error: no colour', ...repeated('rolling back')]],
])('quotes an error that %s follows', ([, stderr, stdout]) => {
  expect(messageOf(stderr, stdout)).toContain('no colour');
});

test('keeps a long output in a private file, without its secrets', () => {
  const path = /\S+\.log$/.exec(messageOf(['postgres://app:hunter2-long@db/shop'], repeated('step')))[0];
  expect(readFileSync(path, 'utf8')).toEqual(mentioning('@db/shop', 'step 0\n', 'step 39\n'));
  expect(readFileSync(path, 'utf8')).not.toContain('hunter2');
  expect(statSync(path).mode & 0o077).toBe(0);
});

test('names no file if the output is short, or cannot be saved', () => {
  expect(messageOf(['no colour'], [])).toBe('migrate exited with code 1:\nno colour');
  expect(messageOf([], repeated('step'), join(folderWith({ file: '' }), 'file'))).toMatch(/step 39$/);
});
