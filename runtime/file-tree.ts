/** Copies a folder to and from memory. */
import * as fs from 'node:fs';
import { orUndefined } from '../harness/or-undefined.ts';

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
  return fs
    .readdirSync(`${folder}/${prefix}`)
    .sort()
    .flatMap((name): readonly TreeEntry[] => {
      const [path, place] = [prefix + name, `${folder}/${prefix}${name}`];
      const stats = fs.lstatSync(place);
      const entry = { path, mode: stats.mode };
      if (stats.isDirectory()) return [entry, ...readTree(folder, `${path}/`)];
      if (stats.isSymbolicLink()) return [{ ...entry, target: fs.readlinkSync(place) }];
      return stats.isFile() ? [{ ...entry, bytes: fs.readFileSync(place) }] : [];
    });
}

export function writeTree(folder: string, entries: readonly TreeEntry[]): void {
  for (const { path, mode, bytes, target } of entries) {
    if (bytes !== undefined) fs.writeFileSync(`${folder}/${path}`, bytes, { mode, flag: 'wx' });
    else if (target !== undefined) fs.symlinkSync(target, `${folder}/${path}`);
    else fs.mkdirSync(`${folder}/${path}`, { mode });
  }
}

/** Returns undefined if the path cannot be resolved, for any reason. */
export function statOf(path: string): fs.Stats | undefined {
  return orUndefined(() => fs.statSync(path, { throwIfNoEntry: false }));
}
