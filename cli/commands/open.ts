/** `ftest open`: shows the report of a run. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Options } from '../../engine/options/table.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { readRun } from '../../reports/store/recorded-run.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { showPage } from '../terminal/show-page.ts';

export async function openCommand(run: string | undefined, { store }: Options<'open'>): Promise<ExitCode> {
  const runFolder = run ?? latestIn(store);
  if (runFolder === undefined) {
    throw BadInput.notARun(`${store} contains no runs: pass a run's folder, or select another store with --store`);
  }
  const report = join(readRun(runFolder).path, 'index.html');
  if (!existsSync(report)) {
    throw BadInput.fileAccess(`${runFolder} has no index.html: create it with ${asTyped(`ftest report ${runFolder}`)}`);
  }
  await showPage(report);
  return exitCodes.valid;
}

/** Returns the `latest` link, or the newest run if the file system does not allow links. */
function latestIn(store: string): string | undefined {
  const link = join(store, 'latest');
  if (existsSync(link)) return link;
  const foldersIn = (path: string): string[] =>
    readdirSync(path, { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? join(path, entry.name) : []));
  const runs = existsSync(store) ? foldersIn(store).flatMap(foldersIn) : [];
  // A run's folder name starts with its time.
  return runs
    .filter((path) => existsSync(join(path, 'test.json')))
    .sort((a, b) => (basename(a) < basename(b) ? -1 : 1))
    .at(-1);
}
