/** `ftest open`: shows the report of a run or a search. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Options } from '../../engine/options/table.ts';
import { openSearch } from '../../engine/searches/stored-search.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { readRun } from '../../reports/store/recorded-run.ts';
import { StoredRuns } from '../../reports/store/stored-runs.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { showPage } from '../terminal/show-page.ts';

export async function openCommand(run: string | undefined, { store }: Options<'open'>): Promise<ExitCode> {
  const runFolder = run ?? (await latestIn(store));
  if (runFolder === undefined) {
    throw BadInput.notARun(`${store} contains no runs: pass a run's folder, or select another store with --store`);
  }
  const { path } = (await openSearch(runFolder)) ?? readRun(runFolder);
  const report = join(path, 'index.html');
  if (!existsSync(report)) {
    throw BadInput.fileAccess(`${runFolder} has no index.html: create it with ${asTyped(`ftest report ${runFolder}`)}`);
  }
  await showPage(report);
  return exitCodes.valid;
}

/** Returns the `latest` link, or the newest run if the file system does not allow links. */
async function latestIn(store: string): Promise<string | undefined> {
  const link = join(store, 'latest');
  if (existsSync(link)) return link;
  const [newest] = await new StoredRuns(store, openSearch).list();
  return newest && join(store, newest.name);
}
