/** A search for races in the store: `store/<target>-races/<time>-<seed>/`. */

import { mkdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { isRecord } from '../../reports/explain/field-text.ts';
import type { Excerpts } from '../../reports/html/lane-trace.ts';
import { NotARun, type RunOrigin, readJson, searchFileName } from '../../reports/store/recorded-run.ts';
import { createFolder, replaceFile } from '../../reports/store/store.ts';
import type { RaceResults } from '../model/verdict.ts';

/** Increases only if an older ftest would misread the file. */
const format = 1;

export const findingsFolder = 'findings';

export interface StoredSearch extends Omit<RunOrigin, 'spec'> {
  readonly results: RaceResults;
  /** The source code as it was at the end of the search. */
  readonly excerpts: Excerpts;
}

/** Returns the path of the new folder. Throws StoreNotWritable. */
export function createSearchFolder(
  store: string,
  { target, seed }: Pick<RaceResults, 'target' | 'seed'>,
  startedAt: string,
): string {
  return createFolder(store, { series: `${target}-races`, startedAt, seed }, (path) => {
    mkdirSync(join(path, findingsFolder));
    return path;
  });
}

export function writeSearch(folder: string, search: StoredSearch): void {
  replaceFile(join(folder, searchFileName), `${JSON.stringify({ format, ...search }, null, 2)}\n`);
}

/** Reads a folder for which `isStoredSearch` is true. Throws NotARun. */
export function readSearch(folder: string): StoredSearch & { readonly path: string } {
  const file = join(folder, searchFileName);
  const search = readJson(file);
  if (isRecord(search) && Number(search.format) > format)
    throw new NotARun(`${file} has format ${Number(search.format)}, which needs a newer ftest`);
  if (!isRecord(search) || search.format !== format || !isRecord(search.results) || !isRecord(search.results.counts))
    throw new NotARun(`${file} was not written by ftest: it must have the fields format and results`);
  return { ...(search as unknown as StoredSearch), path: realpathSync(folder) };
}
