/** Reads and writes the measurements in testdata/, from which the manual's tables are generated. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The results of `npm run long -- safe` for one third-party system with safe settings. */
export interface SafeRuns {
  readonly target: string;
  readonly options: string;
  /** For each run, `valid`, or the verdict followed by the checkers that gave it. */
  readonly verdicts: readonly string[];
  readonly measured: string;
}

/** The repository root, whether this module runs from source or from dist/. */
export const root = resolve(
  fileURLToPath(import.meta.url),
  import.meta.url.endsWith('.ts') ? '../../..' : '../../../..',
);
const path = join(root, 'dev/bench/testdata/safe.json');

export const readSafeRuns = (): readonly SafeRuns[] => JSON.parse(readFileSync(path, 'utf8'));

/** Replaces the measurements and regenerates the manual. */
export function writeSafeRuns(rows: readonly SafeRuns[]): void {
  writeFileSync(path, `${JSON.stringify(rows, null, 2)}\n`);
  execFileSync('npm', ['run', '--silent', 'docs'], { cwd: root, stdio: 'inherit' });
}
