import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { summarize, warningsOf } from '../../../dev/testing/ci-summary.js';
import { folderWith } from '../../../targets/real/databases/testing/target.ts';
import { currentRuntimeHash, runtimeHashOf, warnIfStale } from './stale-trials.ts';
import { readRecording, writeRecording } from './trial-file.ts';

const hashOf = (files) => runtimeHashOf(folderWith(files));
const source =
  "import { a } from './a.ts';\nimport { b } from './b.ts';\nexport const f = (x) => a(b, x, 'y z', import('./c.ts'));";

test('the hash ignores comments, types, layout, moves, and tests', () => {
  const edited = `import { b } from '../b.ts';\r
import { a, type T } from "../z/a.ts";
/** A comment. */
export const f = (x: T) =>
  a(b, x, "y z", import('../c.ts'),) // Another`;
  const others = { 'f.test.ts': 'f()', 'testing/g.ts': 'g()', 'shape.ts': 'export type T = 1', 'README.md': 'Text' };
  expect(hashOf({ 'moved/g.ts': edited, ...others })).toBe(hashOf({ 'f.ts': source }));
});

test.each([
  { 'f.ts': source.replace('b, x', 'x, b') },
  { 'f.ts': source.replace('y z', 'y  z') },
  { 'f.ts': source, 'data/g.ts': 'g()' },
])('the hash changes with the code (%#)', (files) => {
  expect(hashOf(files)).not.toBe(hashOf({ 'f.ts': source }));
});

test.each([
  ['this runtime', currentRuntimeHash, 0],
  ['another runtime', () => 'other', 1],
  ['an unknown runtime', () => undefined, 1],
])("a file with trials of %s warns only if they are stale, in its output and in CI's summary", (_, hash, count) => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const path = join(folderWith({}), 'trials.json.br');
  const trials = { key: { answer: {} } };
  writeRecording(path, { trials, runtimeHash: hash() });
  expect(readRecording(path).trials).toEqual(trials);

  const file = { name: 'a.recorded.test.ts' };
  const tests = ['one', 'two'].map((fullName) => ({ fullName, file, meta: {}, status: 'passed' }));
  for (const each of tests) warnIfStale(readRecording(path), each);
  const expected = Array(count).fill(expect.stringContaining('npm run record-trials -- a.recorded.test.ts'));
  const report = [{ name: file.name, assertionResults: tests }];
  expect(warn.mock.calls.flat()).toEqual(expected);
  expect(warningsOf(report)).toEqual(expected);
  expect(summarize(report, '').problems).toEqual([]);
});
