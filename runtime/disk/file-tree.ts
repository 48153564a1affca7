/** Copies a folder to and from memory. */
import {
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  type Stats,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { orUndefined } from '../../harness/support/or-undefined.ts';

/** A file has `bytes`, a symbolic link has `target`, and a folder has neither. */
export interface TreeEntry {
  /** Relative to the tree's folder. */
  readonly path: string;
  readonly mode: number;
  readonly bytes?: Buffer;
  readonly target?: string;
}

/** Returns the entries in a fixed order, each folder before its contents. Sockets and pipes are left out. */
export function readTree(folder: string, prefix = ''): readonly TreeEntry[] {
  return readdirSync(`${folder}/${prefix}`)
    .sort()
    .flatMap((name): readonly TreeEntry[] => {
      const [path, place] = [prefix + name, `${folder}/${prefix}${name}`];
      const stats = lstatSync(place);
      const entry = { path, mode: stats.mode };
      if (stats.isDirectory()) return [entry, ...readTree(folder, `${path}/`)];
      if (stats.isSymbolicLink()) return [{ ...entry, target: readlinkSync(place) }];
      return stats.isFile() ? [{ ...entry, bytes: readFileSync(place) }] : [];
    });
}

export function writeTree(folder: string, entries: readonly TreeEntry[]): void {
  for (const { path, mode, bytes, target } of entries) {
    if (bytes !== undefined) writeFileSync(`${folder}/${path}`, bytes, { mode, flag: 'wx' });
    else if (target !== undefined) symlinkSync(target, `${folder}/${path}`);
    else mkdirSync(`${folder}/${path}`, { mode });
  }
}

/** Returns undefined if the path cannot be resolved, for any reason. */
export function statOf(path: string): Stats | undefined {
  return orUndefined(() => statSync(path, { throwIfNoEntry: false }));
}
