/** Reads and writes the files of a supervised machine from outside, whatever permissions its programs have given them. */

import { closeSync, ftruncateSync, openSync, readSync, writeSync } from 'node:fs';
import { type FileContent, pageBytes } from '../../../disk/file-content.ts';
import { chmodSync, lstatSync, readdirSync, rmSync, statSync, taped } from '../checkpoint/taped-files.ts';

/** Calls `use`. If access is denied, calls it again while the owner has all permissions for the file or folder. */
export function withAccess<Result>(place: string, use: () => Result): Result {
  try {
    return use();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EACCES') throw error;
  }
  const { mode } = statSync(place);
  chmodSync(place, mode | 0o700);
  try {
    return use();
  } finally {
    chmodSync(place, mode);
  }
}

/** Removes an entry, if it exists, with everything below it. No program may be running. */
export function removeEntry(folder: string, name: string): void {
  withAccess(folder, () => {
    unlockFolders(`${folder}/${name}`);
    rmSync(`${folder}/${name}`, { recursive: true, force: true });
  });
}

function unlockFolders(place: string): void {
  const stats = lstatSync(place, { throwIfNoEntry: false });
  if (!stats?.isDirectory()) return;
  if ((stats.mode & 0o700) !== 0o700) chmodSync(place, 0o700);
  for (const name of readdirSync(place)) unlockFolders(`${place}/${name}`);
}

function withOpenFile<Result>(place: string, flags: 'r' | 'r+', use: (fd: number) => Result): Result {
  const fd = withAccess(place, () => openSync(place, flags));
  try {
    return use(fd);
  } finally {
    closeSync(fd);
  }
}

export const readRange = taped(readRangeDirectly);

function readRangeDirectly(place: string, offset: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  return withOpenFile(place, 'r', (fd) => bytes.subarray(0, readSync(fd, bytes, 0, length, offset)));
}

export const writeRange = taped(writeRangeDirectly);

function writeRangeDirectly(place: string, offset: number, bytes: Buffer): void {
  withOpenFile(place, 'r+', (fd) => writeSync(fd, bytes, 0, bytes.length, offset));
}

const zeroChunk = Buffer.alloc(16 * pageBytes);

/** Reads a file, but may omit whole pages of zeros at its end. A preallocated log, such as etcd's of 64 MB, has little else. */
export const readUsedPart = taped(readUsedPartDirectly);

function readUsedPartDirectly(place: string, size: number): Buffer {
  const chunk = Buffer.allocUnsafe(zeroChunk.length);
  let end = size;
  withOpenFile(place, 'r', (fd) => {
    while (end % pageBytes === 0 && end >= chunk.length) {
      readSync(fd, chunk, 0, chunk.length, end - chunk.length);
      if (!chunk.equals(zeroChunk)) return;
      end -= chunk.length;
    }
  });
  return readRangeDirectly(place, 0, end);
}

/** Gives a file the size and some pages of `content`. It is not taped, because no shared boot has a fault. */
export function patchFile(place: string, content: FileContent, pages: readonly number[]): void {
  const { size } = statSync(place);
  if (pages.length === 0 && size === content.size) return;
  withOpenFile(place, 'r+', (fd) => {
    ftruncateSync(fd, content.size);
    const bytes = Buffer.allocUnsafe(pageBytes);
    for (const page of pages) writeSync(fd, bytes, 0, content.read(page * pageBytes, bytes), page * pageBytes);
  });
}
