/** Writes and opens the folder of a search: `store/<series>/<time>-<seed>/`. */

import { mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isRecord } from '../../reports/explain/field-text.ts';
import type { OpenSearch } from '../../reports/store/opened-search.ts';
import { NotARun, readJson } from '../../reports/store/recorded-run.ts';
import { createFolder, type FolderName, replaceFile } from '../../reports/store/store.ts';
import { type RegisteredSearch, searchKindOf } from '../search-kinds.ts';
import type { SearchKind, StoredSearch } from './search-kind.ts';
import { type StoreObserver, tryWriting } from './store-failures.ts';

/** Increases only if an older ftest would misread a store file. */
const format = 1;

export const findingsFolder = 'findings';

/**
 * Returns the path of the new folder. Throws StoreNotWritable, unless the search has a finding: it then warns `ofFinding`, and returns
 * the path of a folder that does not exist.
 */
export function createSearchFolder(store: string, name: FolderName, ofFinding?: StoreObserver): string {
  const create = (): string =>
    createFolder(store, name, (path) => {
      mkdirSync(join(path, findingsFolder));
      return path;
    });
  return ofFinding === undefined ? create() : (tryWriting(ofFinding, create) ?? join(store, 'not-stored'));
}

/**
 * Writes the store file, junit.xml, and index.html. `junit` is the path of a further copy. If the search is invalid and has
 * an `observer`, a failed write only causes a warning. Resolves with whether the folder has a report.
 */
export async function storeSearch<Search extends StoredSearch>(
  registered: RegisteredSearch<Search>,
  folder: string,
  search: Search,
  { report, junit }: { readonly report: boolean; readonly junit?: string | undefined },
  observer?: StoreObserver,
): Promise<boolean> {
  const kind = await registered.load();
  const write = (
    path: string,
    text: string,
    writeFile: (path: string, text: string) => void = replaceFile,
  ): boolean => {
    const writeText = (): true => {
      writeFile(path, text);
      return true;
    };
    return tryWriting(observer ?? {}, writeText, observer !== undefined && search.results.valid === false) ?? false;
  };
  write(join(folder, registered.storeFile), `${JSON.stringify({ format, ...search }, null, 2)}\n`);
  const xml = kind.renderJunit(search);
  write(join(folder, 'junit.xml'), xml);
  if (junit !== undefined) write(junit, xml, writeFileSync);
  return report && write(join(folder, 'index.html'), await kind.renderPage(search, { source: true }));
}

export const openSearch: OpenSearch = async (folder) => {
  const registered = searchKindOf(folder);
  if (registered === undefined) return undefined;
  const kind = await registered.load();
  const search = readStoreFile(join(folder, registered.storeFile), kind);
  const { valid, seed, reason = '' } = search.results;
  return {
    path: realpathSync(folder),
    startedAt: search.startedAt,
    valid,
    reason: valid === true ? '' : reason,
    seed,
    summary: kind.summaryOf(search),
    renderPage: (options) => kind.renderPage(search, options),
    renderJunit: () => kind.renderJunit(search),
  };
};

function readStoreFile(file: string, kind: SearchKind<StoredSearch>): StoredSearch {
  const search = readJson(file);
  if (isRecord(search) && Number(search.format) > format)
    throw new NotARun(`${file} has format ${Number(search.format)}, which needs a newer ftest`);
  if (!isRecord(search) || search.format !== format || !isRecord(search.results) || !kind.isResults(search.results))
    throw new NotARun(`${file} was not written by ftest: it must have the fields format and results`);
  return search as unknown as StoredSearch;
}
