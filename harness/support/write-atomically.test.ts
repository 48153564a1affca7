import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { writeAtomically } from './write-atomically.ts';

let folder: string;
let path: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ftest-atomic-'));
  path = join(folder, 'entry');
});

afterEach(() => rmSync(folder, { recursive: true }));

test('overlapping writers do not share a partial file, and the last to finish wins', () => {
  writeAtomically(path, (partial) => {
    writeFileSync(partial, 'slow');
    writeAtomically(path, 'fast');
    expect(readFileSync(path, 'utf8')).toBe('fast');
  });
  expect(readFileSync(path, 'utf8')).toBe('slow');
  expect(readdirSync(folder)).toEqual(['entry']);
});

test('a failed write keeps the old content, and leaves no partial file', () => {
  writeAtomically(path, 'old');
  const fail = (partial) => {
    writeFileSync(partial, 'ne');
    throw new Error('the disk is full');
  };
  expect(() => writeAtomically(path, fail)).toThrow('the disk is full');
  expect(readFileSync(path, 'utf8')).toBe('old');
  expect(readdirSync(folder)).toEqual(['entry']);
});

test('a folder that another writer has filled is kept', () => {
  const fill = (name) => (partial) => mkdirSync(join(partial, name), { recursive: true });
  writeAtomically(path, fill('first'));
  expect(() => writeAtomically(path, fill('second'))).toThrow();
  expect(readdirSync(folder, { recursive: true })).toEqual(['entry', join('entry', 'first')]);
});
