/** Collects the local files and folders that are copied into an image at the same paths. */
import { lstat, open, readdir, realpath } from 'node:fs/promises';
import { join, relative, resolve } from 'node:path';
import { dirname } from 'node:path/posix';
import { DockerFailed } from './engine.ts';

/** The size is limited because the files are held in memory while they are sent to Docker. */
const bytesMax = 2 ** 30;

export interface MachineFile {
  /** The absolute path. */
  readonly path: string;
  /**
   * The target, if this is a link to another file in the image. Other links are replaced by their target's contents.
   */
  readonly link?: string;
  /** Whether it is a program or a shared library. */
  readonly isElf: boolean;
}

/** Lists the files under `paths`. Rejects with a DockerFailed if a path is missing or the total is too large. */
export async function machineFiles(paths: readonly string[]): Promise<readonly MachineFile[]> {
  const roots = paths.map((path) => resolve(path));
  const found = new Map<string, MachineFile>();
  let bytes = 0;
  const add = async (path: string): Promise<void> => {
    const stats = await lstat(path);
    if (stats.isDirectory()) {
      for (const name of await readdir(path)) await add(join(path, name));
    } else if (stats.isSymbolicLink()) {
      const target = await realpath(path).catch(() => undefined);
      if (target === undefined) return;
      const isIncluded = roots.some((root) => target === root || target.startsWith(`${root}/`));
      if (isIncluded) found.set(path, { path, link: relative(dirname(path), target), isElf: false });
      else if ((await lstat(target)).isFile()) found.set(path, { path, isElf: await isElf(path) });
    } else if (stats.isFile() && !found.has(path)) {
      bytes += stats.size;
      if (bytes > bytesMax)
        throw new DockerFailed(`the files for an image must total at most 1 GiB: ${paths.join(', ')}`);
      found.set(path, { path, isElf: await isElf(path) });
    }
  };
  for (const [i, root] of roots.entries()) {
    await add(root).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
      throw new DockerFailed(`cannot add ${paths[i]} to the image: the file does not exist`);
    });
  }
  return [...found.values()];
}

async function isElf(path: string): Promise<boolean> {
  const file = await open(path);
  try {
    const { buffer } = await file.read(Buffer.alloc(4), 0, 4, 0);
    return buffer.equals(Buffer.from('\x7fELF'));
  } finally {
    await file.close();
  }
}
