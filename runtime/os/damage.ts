/** Injects `truncate` and `bitflip` into the local folders of a stopped node. file-damage.ts decides what changes. */
import { readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import type { DamagedFile, FileDamage } from '../../harness/spec/fault.ts';
import { applyDamage, dataEnd, fileBytesMax, fileToDamage, type StoredFile } from '../disk/file-damage.ts';

/** A folder of this machine that a node uses. */
export interface Volume {
  /** The path on this machine. */
  readonly source: string;
  /** The path as the node sees it. */
  readonly folder: string;
}

interface FoundFile extends StoredFile {
  /** The path on this machine. */
  readonly source: string;
}

/** Damages one file in `folders`. Returns undefined if no file is eligible. */
export async function damageFileIn(
  folders: readonly Volume[],
  node: string,
  fault: FileDamage,
): Promise<DamagedFile | undefined> {
  const files = (await Promise.all(folders.map(filesIn))).flat();
  const file = fileToDamage(fault, node, files);
  if (file === undefined) return undefined;
  const { content, done } = applyDamage(fault, node, file.path, await readFile(file.source));
  await writeFile(file.source, content);
  return done;
}

async function filesIn({ source, folder }: Volume): Promise<FoundFile[]> {
  const found = await readdir(source, { withFileTypes: true, recursive: true }).catch((error) => {
    // A third-party program may never have created the folder.
    if (error.code === 'ENOENT') return [];
    throw error;
  });
  const files = found.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
  return Promise.all(
    files.map(async (path) => {
      const { size: sizeBytes } = await stat(path);
      const dataBytes = sizeBytes > fileBytesMax ? sizeBytes : dataEnd(await readFile(path));
      return { source: path, path: join(folder, relative(source, path)), sizeBytes, dataBytes };
    }),
  );
}
