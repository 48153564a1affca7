/** What was measured of the targets, kept in testdata/, and the pages with parts that are generated. */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createRegistry } from '../../library/registry.ts';
import { type Measured, withGeneratedParts } from './generated-parts.ts';

const here = dirname(fileURLToPath(import.meta.url));
/** The sources' root, also for the built program in dist/dev/bench. */
export const root = join(here, import.meta.url.endsWith('.ts') ? '../..' : '../../..');
const fileOf = {
  findings: 'bugs.json',
  campaigns: 'campaigns.json',
  explored: 'explored.json',
  patched: 'patched.json',
  soaks: 'soaks.json',
  safe: 'safe.json',
} as const;
const pathOf = (part: keyof Measured): string => join(root, 'dev/bench/testdata', fileOf[part]);

export const measured = (): Measured => ({
  findings: JSON.parse(readFileSync(pathOf('findings'), 'utf8')),
  campaigns: JSON.parse(readFileSync(pathOf('campaigns'), 'utf8')),
  explored: JSON.parse(readFileSync(pathOf('explored'), 'utf8')),
  patched: JSON.parse(readFileSync(pathOf('patched'), 'utf8')),
  soaks: JSON.parse(readFileSync(pathOf('soaks'), 'utf8')),
  safe: JSON.parse(readFileSync(pathOf('safe'), 'utf8')),
});

/** Replaces the old figures with new ones, and generates the page again. */
export function writeMeasured(parts: Partial<Measured>): void {
  for (const part of Object.keys(parts) as (keyof Measured)[]) {
    writeFileSync(pathOf(part), `${JSON.stringify(parts[part], null, 2)}\n`);
  }
  for (const page of generatedPages) writeFileSync(join(root, page), generatedPage(page));
}

/** Pages with parts between `<!-- generated: … -->` and `<!-- end -->`. */
export const generatedPages = ['docs/targets.md', 'docs/HACKING.md', 'docs/options.md'];

/** A page as it should be. */
export const generatedPage = (page: string): string =>
  withGeneratedParts(readFileSync(join(root, page), 'utf8'), createRegistry(), measured());
