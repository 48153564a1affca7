/** Loads images without a daemon, from an OCI layout, an archive of one, or the output of `docker save`. */
import { statSync } from 'node:fs';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import type { Announce } from '../../harness/run/interfaces.ts';
import type { UnpackedImage } from '../../harness/systems/unpacked-image.ts';
import { type Catalog, readCatalog } from './catalog.ts';
import { compressionOf, decompress } from './decompress.ts';
import { type CachedImage, cacheImage, findCachedImage } from './image-cache.ts';
import { withImageName } from './image-errors.ts';
import { archiveFiles, folderFiles, type ImageFiles } from './image-files.ts';
import { inTurn } from './in-turn.ts';
import { readMemo, writeMemo } from './memos.ts';
import { Progress } from './progress.ts';
import { hasName, selectImage } from './select-image.ts';
import { withTemporaryArchive } from './temporary-archive.ts';
import { unpackImage } from './unpack-image.ts';

/**
 * Unpacks an image unless it is cached. It stays in the cache at least until this process ends. Throws a SpecError if it cannot be used.
 *
 * @param name Optional if `path` contains only one image.
 */
export async function loadImage(path: string, name: string | undefined, announce: Announce): Promise<UnpackedImage> {
  const progress = new Progress(name ?? path, announce);
  const query: Query<CachedImage> = {
    fromCatalog: (catalog) => findCachedImage(selectImage(catalog, name).digest),
    fromFiles: (files) => loadFromFiles(files, name, progress),
  };
  const title = name === undefined ? path : `${name} from ${path}`;
  const image = await withImageName(title, () => inTurn(path, () => querySource(path, query, progress)));
  return { name: name ?? path, ...image };
}

/** Whether `path` lists the image for any platform. Throws a SpecError if `path` cannot be read. */
export function hasImage(path: string, name: string): Promise<boolean> {
  const fromCatalog = (catalog: Catalog): boolean => catalog.some((image) => hasName(image, name));
  const query: Query<boolean> = { fromCatalog, fromFiles: async (files) => fromCatalog(readCatalog(files)) };
  const silent = new Progress(name, () => {});
  return withImageName(`${name} from ${path}`, () => inTurn(path, () => querySource(path, query, silent)));
}

export function loadFromFiles(files: ImageFiles, name: string | undefined, progress: Progress): Promise<CachedImage> {
  const manifest = selectImage(readCatalog(files), name);
  return cacheImage(manifest.digest, (root) => unpackImage(files, manifest, root, progress));
}

interface Query<Result> {
  /** Answers from the memoized catalog of a compressed archive. Returns undefined if the files are needed. */
  fromCatalog(catalog: Catalog): Result | undefined;
  fromFiles(files: ImageFiles): Promise<Result>;
}

async function querySource<Result>(path: string, query: Query<Result>, progress: Progress): Promise<Result> {
  const stats = statSync(path, { bigint: true, throwIfNoEntry: false });
  if (stats?.isDirectory()) return query.fromFiles(folderFiles(path));
  if (!stats?.isFile()) throw new SpecError('there is no regular file or folder at that path');
  const range = { path, start: 0, size: Number(stats.size) };
  if (compressionOf(range) === undefined) return query.fromFiles(archiveFiles(path));

  const key = ['archive', stats.dev, stats.ino, stats.size, stats.mtimeNs, stats.ctimeNs].join(' ');
  const catalog = readMemo<Catalog>(key);
  const known = catalog && query.fromCatalog(catalog);
  if (known !== undefined) return known;
  return withTemporaryArchive(decompress(range, progress.start('decompressing', range.size)), async (files) => {
    const result = await query.fromFiles(files);
    writeMemo(key, readCatalog(files));
    return result;
  });
}
