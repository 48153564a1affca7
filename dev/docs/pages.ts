/** The pages of the manual. The text between `<!-- generated: NAME -->` and `<!-- end -->` is derived from the code. */

import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createRegistry } from '../../engine/registry.ts';
import { bugsPart } from '../bench/bug-tables.ts';
import { measured, root } from '../bench/measured.ts';
import { trackRecordPart } from '../track-record/page.ts';
import { apiPart } from './api-parts.ts';
import { referencePart } from './reference-parts.ts';
import { targetPart } from './target-parts.ts';

export { root };

/** The design notes beside the code. They are not a part of the package. */
export const folderPages = (): readonly string[] =>
  execFileSync('git', ['ls-files', '*/README.md', ':!docs', ':!examples', ':!dev', ':!*/testing/*'], {
    cwd: root,
    encoding: 'utf8',
  })
    .trim()
    .split('\n');

/** The paths of all pages, relative to the root of the repository. */
export const pages = (): readonly string[] => [
  'README.md',
  'CHANGELOG.md',
  'examples/README.md',
  ...readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`)
    .sort(),
];

export const readPage = (page: string): string => readFileSync(join(root, page), 'utf8');

/** Returns the text of a page with its generated parts brought up to date. */
export function regeneratePage(page: string): string {
  const input = withParts(page);
  // The linter formats the signatures in code blocks.
  return page.includes('/api/') ? formatted(page, input) : input;
}

/** Returns a file's text as the linter would format it. */
export function formatted(path: string, input: string): string {
  const biome = join(root, 'node_modules/.bin/biome');
  return execFileSync(biome, ['format', `--stdin-file-path=${path}`], { cwd: root, input, encoding: 'utf8' });
}

const withParts = (page: string): string =>
  readPage(page).replace(/(<!-- generated: (\S+) -->\n)[\s\S]*?(<!-- end -->)/g, (_, begin, name, end) => {
    const registry = createRegistry();
    const part =
      apiPart(name) ??
      bugsPart(name) ??
      trackRecordPart(name) ??
      referencePart(name, registry) ??
      targetPart(name, registry, measured());
    return [begin, part, '', end].join('\n');
  });
