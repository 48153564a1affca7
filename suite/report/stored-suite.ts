/** A search of a suite in the store: `store/suite/<time>-<seed>/`. */
import { mkdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { findingsFolder } from '../../races/report/stored-search.ts';
import { isRecord } from '../../reports/explain/field-text.ts';
import { NotARun, readJson, suiteFileName } from '../../reports/store/recorded-run.ts';
import { createFolder, replaceFile } from '../../reports/store/store.ts';
import type { SuiteResults } from '../model/results.ts';

/** Increases only if an older ftest would misread the file. */
const format = 1;

export interface StoredSuite {
  readonly results: SuiteResults;
  readonly startedAt: string;
  readonly commandLine: string | undefined;
  readonly versions: { readonly ftest: string; readonly build: string | undefined };
}

/** Returns the path of the new folder. Throws StoreNotWritable. */
export const createSuiteFolder = (store: string, seed: number, startedAt: string): string =>
  createFolder(store, { series: 'suite', startedAt, seed }, (path) => {
    mkdirSync(join(path, findingsFolder));
    return path;
  });

export function writeSuiteSearch(folder: string, search: StoredSuite): void {
  replaceFile(join(folder, suiteFileName), `${JSON.stringify({ format, ...search }, null, 2)}\n`);
}

/** Reads a folder for which `isStoredSuite` is true. Throws NotARun. */
export function readSuiteSearch(folder: string): StoredSuite & { readonly path: string } {
  const file = join(folder, suiteFileName);
  const search = readJson(file);
  if (isRecord(search) && Number(search.format) > format)
    throw new NotARun(`${file} has format ${Number(search.format)}, which needs a newer ftest`);
  if (
    !isRecord(search) ||
    search.format !== format ||
    !isRecord(search.results) ||
    !Array.isArray(search.results.tests)
  )
    throw new NotARun(`${file} was not written by ftest: it must have the fields format and results`);
  return { ...(search as unknown as StoredSuite), path: realpathSync(folder) };
}
