/** A Dockerfile's build context: the files in a folder, except those that .dockerignore excludes. */
import { createHash } from 'node:crypto';
import { createReadStream, type Stats } from 'node:fs';
import { lstat, readdir, readFile, readlink } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { PassThrough, type Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import dockerIgnore from '@balena/dockerignore';
import { pack } from 'tar-stream';
import { addToArchive, archivedMode } from './tar.ts';

interface ContextFile {
  /** Relative to the context folder, with forward slashes. */
  readonly path: string;
  readonly stats: Stats;
}

export interface BuildContext {
  /** The hex SHA-256 of the files' paths, types, permissions, and contents. */
  readonly digest: string;
  /** Returns a tar archive whose files belong to root, as with `docker build`. */
  archive(): Readable;
}

/**
 * @param folder The absolute path of the context.
 * @param dockerfile The Dockerfile's path relative to `folder`. It is always included, and its own .dockerignore
 * takes precedence over the folder's.
 */
export async function readBuildContext(folder: string, dockerfile: string): Promise<BuildContext> {
  const readIgnore = (name: string): Promise<string> => readFile(join(folder, name), 'utf8');
  const text = await readIgnore(`${dockerfile}.dockerignore`).catch(() => readIgnore('.dockerignore').catch(() => ''));
  const ignore = dockerIgnore.default({ ignorecase: false }).add(text);
  const files: ContextFile[] = [];
  const add = async (subfolder: string): Promise<void> => {
    for (const name of (await readdir(join(folder, subfolder))).sort()) {
      const path = posix.join(subfolder, name);
      const stats = await lstat(join(folder, path));
      if (path === dockerfile || !ignore.ignores(path)) files.push({ path, stats });
      // Descend into ignored folders too, because a later pattern may include some of their files again.
      if (stats.isDirectory()) await add(path);
    }
  };
  await add('');
  return { digest: await digestOf(folder, files), archive: () => archiveOf(folder, files) };
}

async function digestOf(folder: string, files: readonly ContextFile[]): Promise<string> {
  const hash = createHash('sha256');
  for (const { path, stats } of files) {
    hash.update(`\0${path}\0${stats.mode}\0`);
    if (stats.isSymbolicLink()) hash.update(await readlink(join(folder, path)));
    if (stats.isFile()) for await (const piece of createReadStream(join(folder, path))) hash.update(piece);
  }
  return hash.digest('hex');
}

function archiveOf(folder: string, files: readonly ContextFile[]): Readable {
  const archive = pack();
  const output = new PassThrough();
  const write = async (): Promise<void> => {
    for (const { path, stats } of files) {
      await addToArchive(archive, join(folder, path), stats, { name: path, mode: archivedMode(stats.mode, 0o755) });
    }
    archive.finalize();
  };
  pipeline(archive, output).catch(() => {});
  write().catch((error) => output.destroy(error));
  return output;
}
