/** Reads and writes the measurements in testdata/, from which the manual's tables are generated. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { CampaignSummary } from './campaign-tables.ts';
import type { SafeRuns } from './long-run-tables.ts';

export interface Measured {
  readonly campaigns: readonly CampaignSummary[];
  readonly safe: readonly SafeRuns[];
}

/** The repository root, whether this module runs from source or from dist/. */
export const root = resolve(
  fileURLToPath(import.meta.url),
  import.meta.url.endsWith('.ts') ? '../../..' : '../../../..',
);
const fileOf = {
  campaigns: 'campaigns.json',
  safe: 'safe.json',
} as const;
const pathOf = (part: keyof Measured): string => join(root, 'dev/bench/testdata', fileOf[part]);

export const measured = (): Measured => ({
  campaigns: JSON.parse(readFileSync(pathOf('campaigns'), 'utf8')),
  safe: JSON.parse(readFileSync(pathOf('safe'), 'utf8')),
});

/** Replaces the given measurements and regenerates the manual. */
export function writeMeasured(parts: Partial<Measured>): void {
  for (const part of Object.keys(parts) as (keyof Measured)[]) {
    writeFileSync(pathOf(part), `${JSON.stringify(parts[part], null, 2)}\n`);
  }
  execFileSync('npm', ['run', '--silent', 'docs'], { cwd: root, stdio: 'inherit' });
}
