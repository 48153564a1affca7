import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { withCache } from './translation-cache.ts';

const folder = mkdtempSync(join(tmpdir(), 'ftest-translations-'));
afterAll(() => rmSync(folder, { recursive: true }));

function translations(file: string, sources: string[]): string[] {
  return sources.map((source, i) => withCache(join(folder, file), [source], () => `${source}${i}`));
}

test('an installed file is translated again only if it has changed', () => {
  expect(translations('node_modules/a/index.js', ['a', 'a', 'b'])).toEqual(['a0', 'a0', 'b2']);
});

test('a cache that cannot be written is skipped', () => {
  writeFileSync(join(folder, 'file'), '');
  expect(translations('file/node_modules/a/index.js', ['a', 'a'])).toEqual(['a0', 'a1']);
});
