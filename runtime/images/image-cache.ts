/**
 * The cache of unpacked images. Each is a leased folder whose name starts with the digest. Its record is written last, and the
 * record's mtime is the time of the last use. Commands that miss at the same time each unpack the image, and later copies are discarded.
 */
import { existsSync, readFileSync, statSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import type { ImageConfig, UnpackedImage } from '../../harness/systems/unpacked-image.ts';
import { quoted } from './image-errors.ts';
import { createLeasedFolder, discard, lease, listFolders, removeUnlessLeased } from './leased-folders.ts';
import { removeMemos } from './memos.ts';
import { writePrivateFile } from './private-files.ts';
import type { UnpackResult } from './unpack-image.ts';

export type CachedImage = Omit<UnpackedImage, 'name'>;

interface ImageRecord {
  readonly config: ImageConfig;
  readonly sizeBytes: number;
  readonly fingerprint: string;
}

const formatVersion = 1;
const defaultLimitGb = 20;

const prefixOf = (digest: string): string => digest.replace(':', '-');
const rootIn = (folder: string): string => join(folder, 'root');
const ownersIn = (folder: string): string => join(folder, 'owners');
const recordIn = (folder: string): string => join(folder, 'image.json');

const imageIn = (folder: string, digest: string, config: ImageConfig): CachedImage => ({
  digest,
  root: rootIn(folder),
  ownersFile: ownersIn(folder),
  config,
});

/** Returns a cached image, which then stays in the cache until this process ends. */
export function findCachedImage(digest: string): CachedImage | undefined {
  for (const folder of listFolders(`${prefixOf(digest)}.`)) {
    const record = readRecord(folder);
    if (record === undefined || !lease(folder)) continue;
    utimesSync(recordIn(folder), new Date(), new Date());
    return imageIn(folder, digest, record.config);
  }
  return undefined;
}

/** Returns a cached image, after unpacking it if necessary. */
export async function cacheImage(
  digest: string,
  unpack: (root: string) => Promise<UnpackResult>,
): Promise<CachedImage> {
  const cached = findCachedImage(digest);
  if (cached !== undefined) return cached;
  await trimCache();
  const folder = createLeasedFolder(prefixOf(digest));
  let image: CachedImage | undefined;
  try {
    const result = await unpack(rootIn(folder));
    image = findCachedImage(digest) ?? publish(folder, digest, result);
  } finally {
    if (image?.root !== rootIn(folder)) await discard(folder);
  }
  await trimCache();
  return image;
}

/** Empties the cache, except for the images of live processes. */
export async function removeUnpackedImages(): Promise<void> {
  for (const folder of listFolders()) await removeUnlessLeased(folder);
  removeMemos();
}

/** Removes abandoned and invalid folders, and then the least recently used images until the rest fits the limit. */
export async function trimCache(): Promise<void> {
  let excessBytes = -limitBytes();
  const images: { folder: string; sizeBytes: number; usedAtMs: number }[] = [];
  for (const folder of listFolders()) {
    const record = readRecord(folder);
    if (record === undefined) {
      await removeUnlessLeased(folder);
      continue;
    }
    const usedAtMs = statSync(recordIn(folder), { throwIfNoEntry: false })?.mtimeMs ?? 0;
    images.push({ folder, sizeBytes: record.sizeBytes, usedAtMs });
    excessBytes += record.sizeBytes;
  }
  for (const { folder, sizeBytes } of images.sort((a, b) => a.usedAtMs - b.usedAtMs)) {
    if (excessBytes > 0 && (await removeUnlessLeased(folder))) excessBytes -= sizeBytes;
  }
}

function limitBytes(): number {
  const text = process.env.FTEST_IMAGE_CACHE_GB || String(defaultLimitGb);
  if (/^\d*\.?\d+$/.test(text)) return Number(text) * 1e9;
  throw new SpecError(
    `FTEST_IMAGE_CACHE_GB is ${quoted(text)}: set it to a number of gigabytes, such as ${defaultLimitGb}`,
  );
}

function publish(folder: string, digest: string, { config, owners, sizeBytes }: UnpackResult): CachedImage {
  writePrivateFile(ownersIn(folder), owners);
  const record: ImageRecord = { config, sizeBytes, fingerprint: fingerprintOf(folder) };
  writePrivateFile(recordIn(folder), JSON.stringify(record));
  return imageIn(folder, digest, config);
}

/** Returns undefined if the folder is incomplete, is being removed, or is a copy. */
function readRecord(folder: string): ImageRecord | undefined {
  return orUndefined(() => {
    const record: ImageRecord = JSON.parse(readFileSync(recordIn(folder), 'utf8'));
    return record.fingerprint === fingerprintOf(folder) && existsSync(join(folder, 'leases')) ? record : undefined;
  }, 'any');
}

/** Identifies one unpacking. A restored copy may get some of the same inode numbers, but not the same ctime. */
function fingerprintOf(folder: string): string {
  const root = statSync(rootIn(folder), { bigint: true });
  const owners = statSync(ownersIn(folder), { bigint: true });
  return [formatVersion, process.geteuid?.(), process.getegid?.(), root.ino, owners.ino, owners.ctimeNs].join(' ');
}
