import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Gaps, gapKinds, warningsOf } from './gaps.ts';

function testSourcesIn(path) {
  const folder = new URL(path, import.meta.url);
  return readdirSync(folder, { recursive: true })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => readFileSync(new URL(name, folder), 'utf8'));
}

test('each code has a test that produces it', () => {
  const source = ['./', '../search/'].flatMap(testSourcesIn).join('\n');
  const tested = [...source.matchAll(/^ *expectGap\(\s*'([\w-]+)'/gm)].map(([, code]) => code);
  const untested = Object.keys(gapKinds).filter((code) => !tested.includes(code));
  expect(untested, 'codes without a call of expectGap').toEqual([]);
});

test('gaps are merged by their code and reason, and listed in the order of the codes', () => {
  const earlier = new Gaps().add('files', ['a']).add('files', ['c'], 'another reason').add('stream', []);
  expect(new Gaps(earlier.all).add('files', ['b', 'a']).add('reset', ['d']).all).toEqual([
    { code: 'reset', subjects: ['d'], ...gapKinds.reset },
    { code: 'files', subjects: ['a', 'b'], ...gapKinds.files },
    { code: 'files', subjects: ['c'], ...gapKinds.files, reason: 'another reason' },
  ]);
});

test('an allowance counts each pair once, and keeps its first example', () => {
  const useIn = (pair, quotation) => ({ pair, quote: () => quotation });
  const ofTest = new Gaps()
    .allow('ignored', ['a'], useIn('GET /a twice', undefined))
    .allow('ignored', ['a'], useIn('GET /b twice', 'a is 1'))
    .allow('ignored', ['b'], useIn('GET /b twice', 'b is 2'))
    .allow('ignored', [], useIn('GET /c twice', 'c is 3'));
  expect(new Gaps([...ofTest.all, ...ofTest.all]).all).toMatchObject([
    { subjects: ['a', 'b'], count: 4, example: 'In GET /b twice, a is 1.' },
  ]);
});

test('a warning names at most four subjects, and a routine gap has none', () => {
  const gaps = new Gaps().add('files', 'abcd', 'few').add('files', 'abcdef', 'many').add('ignored', ['a']);
  expect(warningsOf(gaps.all)).toEqual(['Few: a; b; c; d.', 'Many: a; b; c; d; and 2 more.']);
});
