import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { librariesFolder, libraryBugs, releaseOf } from './libraries.ts';

test.each(libraryBugs)('$name has a server, and a patch only if it names one', ({ name, fixed }) => {
  expect(existsSync(join(librariesFolder, `${name.replace(/-\w+$/, '')}.mjs`))).toBe(true);
  expect(existsSync(join(librariesFolder, `fixes/${name}.patch`))).toBe(/patch$/.test(fixed));
});

test('each published bug has a symptom, and a fix if one is known', () => {
  const published = libraryBugs.filter(({ report }) => report);
  expect(published.filter(({ symptom }) => !symptom)).toEqual([]);
  // Knex 3.1.0 still inserts two lock rows.
  expect(published.filter(({ fixed }) => !fixed).map(({ name }) => name)).toEqual(['knex-3538']);
});

test('another version of a scoped library keeps the additional packages', () => {
  expect(releaseOf({ affected: '@a/b@1.0.0 c@2.0.0' }, '1.1.0')).toMatchObject({
    name: '@a/b',
    version: '1.1.0',
    script: expect.stringContaining(' @a/b@1.1.0 c@2.0.0'),
  });
});
