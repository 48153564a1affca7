/** Keeps harvests in the user's cache. A folder appears by a rename, so no command sees a partial one. */

import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { readdir, rm, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { gunzipSync, gzipSync } from 'node:zlib';
import { getOrInsert } from '../../checkers/group-by.ts';
import { cacheFolder } from '../../harness/support/cache-folder.ts';
import { sha256Of } from '../../harness/support/hashes.ts';
import { writeAtomically } from '../../harness/support/write-atomically.ts';
import { type TreeEntry, writeTree } from '../../runtime/disk/file-tree.ts';
import type { GeneratedFile, MigratedData } from '../../runtime/servers/initial-data.ts';
import type { DataCopy, Harvest, RequestContext } from '../model/harvest/harvest.ts';

/** A further harvest stays as long as a search may still be reading it. */
const kept = { harvests: 4, inUseMs: 12 * 3_600_000 };
const indexFile = 'harvest.json';
const outputsFile = 'outputs.gz';

/** The results of a harvest's commands with which the simulated nodes start. */
export interface HarvestOutputs {
  readonly files: readonly GeneratedFile[];
  /** Names the generated files that the server does not get. */
  readonly omissionNotice?: string | undefined;
  /** By the id of the database's node. */
  readonly migrated: ReadonlyMap<string, MigratedData>;
}

export interface NewHarvest extends Harvest {
  readonly outputs?: HarvestOutputs;
  /** The modules that Python has compiled. */
  readonly bytecode?: readonly TreeEntry[] | undefined;
  /** The suite's own schemas, by the names of their databases. */
  readonly schemas?: ReadonlyMap<string, string>;
}

/** Its cases name the files that have their data. */
export type StoredHarvest = Harvest<string>;

const parent = (): string => cacheFolder('harvests');

const hashOf = (text: string): string => sha256Of(text).slice(0, 24);

export const keyOfContext = (context: RequestContext): string => hashOf(JSON.stringify(context));

export const schemaFileOf = (folder: string, database: string): string => join(folder, `schema-of-${database}.sql`);

/** Returns a folder for PYTHONPYCACHEPREFIX, which may not exist. */
export const bytecodeFolderOf = (folder: string): string => join(folder, 'bytecode');

export const removeHarvests = (): Promise<void> => rm(parent(), { recursive: true, force: true });

/** Returns the folder of the harvest with these inputs, if there is one. */
export async function findHarvest(inputs: string): Promise<string | undefined> {
  const folder = join(parent(), hashOf(inputs));
  if (!existsSync(join(folder, indexFile))) return undefined;
  await utimes(folder, new Date(), new Date());
  return folder;
}

/** Resolves with the folder, and removes the harvests that were used longest ago. */
export async function saveHarvest(
  inputs: string,
  { outputs, schemas, bytecode, ...harvest }: NewHarvest,
): Promise<string> {
  const folder = join(parent(), hashOf(inputs));
  const fill = (partial: string): void => {
    mkdirSync(partial, { recursive: true, mode: 0o700 });
    if (outputs !== undefined) writeFileSync(join(partial, outputsFile), gzipSync(serialize(outputs), { level: 1 }));
    for (const [database, sql] of schemas ?? []) writeFileSync(schemaFileOf(partial, database), sql);
    if (bytecode !== undefined) {
      mkdirSync(bytecodeFolderOf(partial));
      writeTree(bytecodeFolderOf(partial), bytecode);
    }
    const cases = harvest.cases.map(({ data, ...rest }) => {
      const text = JSON.stringify(data);
      const file = `${hashOf(text)}.json`;
      writeFileSync(join(partial, file), text);
      return { ...rest, data: file };
    });
    writeFileSync(join(partial, indexFile), JSON.stringify({ ...harvest, cases } satisfies StoredHarvest));
  };
  try {
    writeAtomically(folder, fill);
  } catch (error) {
    // Another command may have saved the same harvest meanwhile.
    if (!existsSync(folder)) throw error;
  }
  const paths = (await readdir(parent())).map((name) => join(parent(), name));
  // Another command may have renamed its partial folder meanwhile.
  const entries = paths.map((path) => ({ path, usedMs: statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0 }));
  for (const { path, usedMs } of entries.sort((a, b) => b.usedMs - a.usedMs).slice(kept.harvests))
    if (Date.now() - usedMs > kept.inUseMs) await rm(path, { recursive: true, force: true });
  return folder;
}

/** Every trial needs the index. */
const indexes = new Map<string, StoredHarvest>();

export const readHarvest = (folder: string): StoredHarvest =>
  getOrInsert(indexes, folder, () => JSON.parse(readFileSync(join(folder, indexFile), 'utf8')));

export const readCaseData = (folder: string, file: string): DataCopy =>
  JSON.parse(readFileSync(join(folder, file), 'utf8'));

/** Only one is kept, because a database has tens of megabytes. */
let latest: { readonly folder: string; readonly outputs: HarvestOutputs | undefined } | undefined;

export function readHarvestOutputs(folder: string): HarvestOutputs | undefined {
  const path = join(folder, outputsFile);
  if (latest?.folder !== folder)
    latest = { folder, outputs: existsSync(path) ? deserialize(gunzipSync(readFileSync(path))) : undefined };
  return latest.outputs;
}
