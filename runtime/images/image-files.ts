/** Random access to the blobs of a layout folder or an uncompressed archive. */
import { statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { DigestCheck } from './digest.ts';
import { type FileRange, readRange } from './file-range.ts';
import { checkLimit, damaged, quoted } from './image-errors.ts';
import { limits } from './limits.ts';
import { blockBytes } from './tar-header.ts';
import { TarReader } from './tar-reader.ts';

/** Finds a regular file by its relative name. */
export type ImageFiles = (name: string) => FileRange | undefined;

/** A reference to a file. The old format of `docker save` has no sizes, and no digests of stored layers. */
export interface BlobReference {
  readonly name: string;
  readonly digest?: string | undefined;
  readonly size?: number | undefined;
}

const linksMax = 8;

const rooted = (name: string): string => posix.join('/', name);

export function folderFiles(folder: string): ImageFiles {
  return (name) => {
    const path = join(folder, rooted(name));
    const stats = name.includes('\0') ? undefined : statSync(path, { throwIfNoEntry: false });
    return stats?.isFile() ? { path, start: 0, size: stats.size } : undefined;
  };
}

/** Reads only the archive's headers. Links are followed, because `docker save` uses them for repeated layers. */
export function archiveFiles(path: string): ImageFiles {
  const members = listMembers(path);
  return (name) => {
    let member = members.get(rooted(name));
    for (let links = 0; typeof member === 'string' && links < linksMax; links++) member = members.get(member);
    return typeof member === 'string' ? undefined : member;
  };
}

/** Returns the range of each file and the target of each link. */
function listMembers(path: string): ReadonlyMap<string, FileRange | string> {
  const members = new Map<string, FileRange | string>();
  let position = 0;
  let nameBytes = 0;
  const reader = new TarReader(({ type, name, target, size }) => {
    if (type === 'file') members.set(rooted(name), { path, start: position, size });
    if (type === 'hard-link') members.set(rooted(name), rooted(target));
    if (type === 'symlink') members.set(rooted(name), posix.resolve(rooted(name), '..', target));
    nameBytes += name.length + target.length;
    checkLimit(nameBytes, limits.nameBytes, 'bytes in names');
    checkLimit(members.size, limits.entries, 'entries');
    return undefined;
  });
  const { size } = statSync(path);
  while (position < size && !reader.hasEnded) {
    const block = readRange({ path, start: position, size: blockBytes });
    position += blockBytes;
    reader.write(block);
    position += reader.skip();
  }
  if (position > size) throw damaged('the archive is truncated');
  reader.end();
  return members;
}

export function findBlob(files: ImageFiles, { name, size }: BlobReference): FileRange {
  const range = files(name);
  if (range === undefined) throw damaged(`${quoted(name)} is missing`);
  if (size !== undefined && size !== range.size)
    throw damaged(`${quoted(name)} has ${range.size} bytes instead of ${size}`);
  return range;
}

/** Reads and verifies the bytes of a JSON document. */
export function readDocument(files: ImageFiles, blob: BlobReference): Buffer {
  const range = findBlob(files, blob);
  checkLimit(range.size, limits.jsonBytes, 'bytes in a JSON document');
  const content = readRange(range);
  if (blob.digest !== undefined) new DigestCheck(blob.digest).update(content).verify(quoted(blob.name));
  return content;
}
