/** Collects the files that commands have created or changed in their view of the project. */

import { accessSync, constants, lstatSync, readdirSync, readFileSync, readlinkSync, type Stats } from 'node:fs';
import { join } from 'node:path';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { statOf } from '../../disk/file-tree.ts';
import type { GeneratedFile } from '../../servers/initial-data.ts';

/** A private folder whose entries replace those of a real one. */
export interface Layer {
  readonly folder: string;
  readonly realFolder: string;
}

export interface FileLimits {
  readonly count: number;
  readonly mebibytes: number;
}

export interface ChangedFiles {
  readonly files: readonly GeneratedFile[];
  /** The new symbolic links, and the files and folders that exceed the limits. */
  readonly omitted: readonly string[];
}

interface Changes {
  readonly path: string;
  readonly files: readonly { readonly sizeBytes: number; read(): GeneratedFile }[];
  readonly omitted: readonly string[];
}

/** Python compiles a module again if this is missing. */
const bytecodeFolder = '__pycache__';

/** A simulated disk creates only the folders of files. */
const placeholderIn = (folder: string): Changes['files'][number] => ({
  sizeBytes: 0,
  read: () => ({ path: join(folder, '.keep'), mode: 0o644, bytes: Buffer.alloc(0) }),
});

const shareOf = (files: Changes['files'], { count, mebibytes }: FileLimits): number =>
  Math.max(files.length / count, files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) / (mebibytes * 2 ** 20));

function isUnchanged(source: string, { size, mtimeMs }: Stats, path: string): boolean {
  const real = statOf(path);
  if (!real?.isFile() || real.size !== size) return false;
  const hasSameBytes = (): boolean => readFileSync(source).equals(readFileSync(path));
  return Math.abs(real.mtimeMs - mtimeMs) < 0.01 || orUndefined(hasSameBytes) === true;
}

const omit = (path: string): Changes => ({ path, files: [], omitted: [path] });

function changesIn(source: string, path: string, limits: FileLimits): readonly Changes[] {
  return (orUndefined(() => readdirSync(source)) ?? [])
    .filter((name) => name !== bytecodeFolder)
    .sort()
    .map((name) => orUndefined(() => changesAt(join(source, name), join(path, name), limits)) ?? omit(join(path, name)))
    .map((each) => (shareOf(each.files, limits) > 1 ? omit(each.path) : each));
}

function changesAt(source: string, path: string, limits: FileLimits): Changes {
  const stats = lstatSync(source);
  if (stats.isDirectory()) {
    const children = changesIn(source, path, limits);
    const files = children.flatMap((each) => each.files);
    if (files.length === 0 && statOf(path) === undefined) files.push(placeholderIn(path));
    return { path, files, omitted: children.flatMap(({ omitted }) => omitted) };
  }
  if (stats.isSymbolicLink() && readlinkSync(source) !== orUndefined(() => readlinkSync(path))) return omit(path);
  if (!stats.isFile() || isUnchanged(source, stats, path)) return { path, files: [], omitted: [] };
  accessSync(source, constants.R_OK);
  const read = (): GeneratedFile => ({ path, mode: stats.mode & 0o777, bytes: readFileSync(source) });
  return { path, files: [{ sizeBytes: stats.size, read }], omitted: [] };
}

/** Leaves out the innermost folders that exceed the limits, and then the largest entries of the project. Deletions do not count. */
export function changedFilesIn(layers: readonly Layer[], limits: FileLimits): ChangedFiles {
  const smallestFirst = layers
    .flatMap(({ folder, realFolder }) => changesIn(folder, realFolder, limits))
    .sort((a, b) => shareOf(a.files, limits) - shareOf(b.files, limits));
  let kept: Changes['files'] = [];
  const omitted = smallestFirst.flatMap((each) => {
    const together = [...kept, ...each.files];
    if (shareOf(together, limits) > 1) return each.path;
    kept = together;
    return each.omitted;
  });
  return { files: kept.map(({ read }) => read()), omitted };
}
