import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { repositoryHash } from './repository-hash.ts';

function hashAfter(path, text) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return repositoryHash();
}

test("any file of the repository changes its hash, but ftest's output does not", () => {
  const [before, top] = [process.cwd(), mkdtempSync(join(tmpdir(), 'ftest-'))];
  for (const name of ['.git', 'api']) mkdirSync(join(top, name));
  process.chdir(join(top, 'api'));
  onTestFinished(() => {
    process.chdir(before);
    rmSync(top, { recursive: true });
  });
  for (const path of ['../db/1.sql', '.db/1.sql', 'tmp/1.pgsql', 'store/migrations/1.py', 'bin/migrate'])
    expect(hashAfter(path, 'a'), path).not.toBe(hashAfter(path, 'b'));
  expect(repositoryHash()).not.toBe(hashAfter('node_modules/cms/2.sql', ''));
  for (const path of ['../.git/HEAD', 'ftest.races.yml', 'store/shop/20260101T000000.000Z-1/test.json', 'bin/migrate'])
    expect(repositoryHash(), path).toBe(hashAfter(path, 'b'));
});
