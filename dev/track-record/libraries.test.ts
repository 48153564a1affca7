import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { librariesFolder, libraryBugs, releaseOf } from './libraries.ts';

test.each(libraryBugs)('$name has a server, and a patch only if it names one', ({ name, fixed }) => {
  expect(existsSync(join(librariesFolder, `${name.replace(/-\w+$/, '')}.mjs`))).toBe(true);
  expect(existsSync(join(librariesFolder, `fixes/${name}.patch`))).toBe(/patch$/.test(fixed));
});

test('each published bug has a fix and a symptom', () => {
  expect(libraryBugs.filter(({ report, fixed, symptom }) => report && !(fixed && symptom))).toEqual([]);
});

test('another version of a scoped library keeps the additional packages', () => {
  expect(releaseOf({ affected: '@a/b@1.0.0 c@2.0.0' }, '1.1.0')).toMatchObject({
    name: '@a/b',
    version: '1.1.0',
    script: expect.stringContaining(' @a/b@1.1.0 c@2.0.0'),
  });
});
