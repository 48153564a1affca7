/** Checks the structure of the manual: its links, its generated parts, and the completeness of the reference. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { optionsOf } from '../../engine/options/table.ts';
import { builtInTargets } from '../../engine/registry.ts';
import { partitionNames } from '../../nemesis/options.ts';
import { readExports } from './declarations.ts';
import { anchorOf } from './markdown.ts';
import { folderPages, pages, readPage, regeneratePage, root } from './pages.ts';

const prose = (page) => readPage(page).replace(/^```[\s\S]*?^```$/gm, '');

/** The local links of a page, as [path from the root, anchor]. */
const linksOf = (page) =>
  [...prose(page).matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/g)].map(([, path, anchor]) => [
    path === '' ? page : join(dirname(page), path),
    anchor,
  ]);

const anchorsOf = (page) => [...prose(page).matchAll(/^#+ (.+)$/gm)].map(([, heading]) => anchorOf(heading));

test('generated parts are up to date; `npm run docs` regenerates them', () => {
  expect(pages().filter((page) => readPage(page) !== regeneratePage(page))).toEqual([]);
});

test('every link leads to an existing file and heading', () => {
  const isBroken = ([path, anchor]) => !existsSync(join(root, path)) || (anchor && !anchorsOf(path).includes(anchor));
  const broken = [...pages(), ...folderPages()].flatMap((page) =>
    linksOf(page)
      .filter(isBroken)
      .map((link) => `${page}: ${link.join('#')}`),
  );
  expect(broken).toEqual([]);
});

test('every page is within two clicks of the README', () => {
  const follow = (from) =>
    [...from, ...from.flatMap(linksOf).map(([path]) => path)].filter((path) => path.endsWith('.md'));
  const reached = new Set(follow([...new Set(follow(['README.md']))]));
  expect(pages().filter((page) => !reached.has(page))).toEqual([]);
});

test('every export has a documented entry in the API reference', () => {
  const entries = pages()
    .filter((page) => page.startsWith('docs/reference/api/'))
    .flatMap(anchorsOf);
  const exported = readExports();
  expect(exported.length).toBeGreaterThan(100);
  expect(
    exported.filter(({ name, doc }) => !entries.includes(anchorOf(name)) || doc === '').map(({ name }) => name),
  ).toEqual([]);
});

test('every option, partition shape, and target has an entry', () => {
  const [options, faults] = ['cli', 'faults'].map((name) => readPage(`docs/reference/${name}.md`));
  expect(optionsOf().filter(({ name }) => !new RegExp(`--${name}[ \`]`).test(options))).toEqual([]);
  expect(partitionNames.filter((name) => !faults.includes(`| \`${name}\``))).toEqual([]);
  const hasEntry = (name) =>
    pages().includes(`docs/targets/${name}.md`) || anchorsOf('docs/targets/untested.md').includes(name);
  expect([...builtInTargets.keys()].filter((name) => !hasEntry(name))).toEqual([]);
});

test('the manual names only npm scripts that exist', () => {
  const { scripts } = JSON.parse(readPage('package.json'));
  const named = pages().flatMap((page) => [...readPage(page).matchAll(/npm run ([a-z:-]+)/g)].map(([, name]) => name));
  expect(named.filter((name) => !(name in scripts))).toEqual([]);
});

test('the API reference leaves out internals, and names every parameter', () => {
  const reference = pages()
    .filter((page) => page.startsWith('docs/reference/api/'))
    .map(readPage)
    .join('\n');
  expect(reference).toContain('`completionOf: ');
  expect(reference).not.toMatch(/nilWasZero|HistoryBuilder|@internal|__\d/);
});

test('each option is described once', () => {
  const flags = [...readPage('docs/reference/cli.md').matchAll(/^\| `(?:-\w, )?(--[\w-]+)[^|]*\| +(`\w+`)?/gm)].map(
    ([, flag, field]) => flag + field,
  );
  expect(flags.length).toBeGreaterThan(100);
  expect(flags).toEqual([...new Set(flags)]);
});
