/**
 * Unpacks a prepared volume once for all runs of a command. A machine sees it through an overlay, so that a checkpoint holds only the
 * files that have been written. PostgreSQL writes to very few of its thousand.
 */

import { createHash } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { writeAtomically } from '../../../../harness/support/write-atomically.ts';
import { type TreeEntry, writeTree } from '../../../disk/file-tree.ts';
import { volumeFolderOf } from '../../linux/checkpoint/image-folder.ts';

const digests = new WeakMap<readonly TreeEntry[], string>();

function digestOf(entries: readonly TreeEntry[]): string {
  const hash = createHash('sha1');
  for (const { bytes = '', ...entry } of entries) hash.update(JSON.stringify([entry, bytes.length])).update(bytes);
  return hash.digest('hex');
}

/** Returns a real folder with the entries, or undefined if it cannot be written. Must be called outside the simulation. */
export function sharedVolumeOf(entries: readonly TreeEntry[], imageFolder: string): string | undefined {
  const parent = volumeFolderOf(imageFolder);
  if (parent === undefined) return undefined;
  const folder = `${parent}/${getOrInsert(digests, entries, () => digestOf(entries))}`;
  if (existsSync(folder)) return folder;
  const fill = (partial: string): void => {
    mkdirSync(partial);
    writeTree(partial, entries);
  };
  // This fails if another thread has been faster.
  orUndefined(() => writeAtomically(folder, fill));
  return existsSync(folder) ? folder : undefined;
}
