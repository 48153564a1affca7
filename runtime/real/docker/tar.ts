/** Reads and writes tar archives, which Docker uses for images and for the files of containers. */

import { createReadStream, readlinkSync, type Stats } from 'node:fs';
import { sep } from 'node:path';
import { dirname } from 'node:path/posix';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { extract, type Headers, type Pack, pack } from 'tar-stream';
import { dataEnd, type StoredFile } from '../../disk/file-damage.ts';
import type { Owner } from '../../os/root.ts';

export interface TarFile {
  /** Relative to the archive's root, without a leading slash. */
  readonly path: string;
  readonly content: Buffer;
  readonly executable?: boolean;
  /** The target, if this is a symbolic link. `content` is then ignored. */
  readonly link?: string | undefined;
}

/** Converts a relative path of this machine into its form in an archive. */
export const archivedPath = (path: string): string => path.replaceAll(sep, '/');

/**
 * Returns the permissions that a file of this machine gets in an archive. Windows has no execute bits, so all files
 * get `onWindows` there, as they do from Docker itself.
 */
export const archivedMode = (mode: number, onWindows: number): number =>
  process.platform === 'win32' ? onWindows : mode & 0o7777;

/** Archives files and their parent folders. The output is reproducible, because owners, times, and order are fixed. */
export function tarOf(files: readonly TarFile[]): Promise<Buffer> {
  const mtime = new Date(0);
  const sorted = [...files].sort((a, b) => (a.path < b.path ? -1 : 1));
  const folders = [...new Set(sorted.flatMap(({ path }) => foldersAbove(path)))].sort();
  return archiveOf([
    ...folders.map((name) => ({ header: { name: `${name}/`, type: 'directory', mode: 0o755, mtime } as const })),
    ...sorted.map(({ path: name, content, executable, link }) =>
      link === undefined
        ? { header: { name, mode: executable ? 0o755 : 0o644, mtime }, content }
        : { header: { name, type: 'symlink', linkname: link, mtime } as const },
    ),
  ]);
}

function foldersAbove(path: string): string[] {
  const folder = dirname(path);
  return folder === '.' ? [] : [...foldersAbove(folder), folder];
}

/** Lists an archive's regular files in one streaming pass. Rejects if the archive is truncated. */
export async function filesOfArchive(archive: NodeJS.ReadableStream): Promise<readonly StoredFile[]> {
  const files: StoredFile[] = [];
  await eachFile(archive, ({ name }) => {
    let [sizeBytes, dataBytes] = [0, 0];
    return {
      onData(piece) {
        const end = dataEnd(piece);
        if (end > 0) dataBytes = sizeBytes + end;
        sizeBytes += piece.length;
      },
      end: () => files.push({ path: name, sizeBytes, dataBytes }),
    };
  });
  return files;
}

/** A file, folder, or link in an archive. The header holds its owner, mode, and other metadata. */
interface Entry {
  readonly header: Headers;
  readonly content?: Buffer;
}

/** Reads the first file in an archive. Rejects if there is none. */
export async function firstFileOf(archive: NodeJS.ReadableStream): Promise<Required<Entry>> {
  const files: Required<Entry>[] = [];
  await eachFile(archive, (header) => {
    const pieces: Buffer[] = [];
    return { onData: (piece) => pieces.push(piece), end: () => files.push({ header, content: Buffer.concat(pieces) }) };
  });
  const [file] = files;
  if (file === undefined) throw new Error('expected an archive with a file in it');
  return file;
}

/** Archives only these entries, without their parent folders, so that existing folders keep their attributes. */
export function archiveOf(entries: readonly Entry[]): Promise<Buffer> {
  const archive = pack();
  for (const { header, content } of entries) archive.entry({ ...header }, content);
  archive.finalize();
  return buffer(archive);
}

/**
 * @param user The owner, as `uid` or `uid:gid`. If it is a user name, root owns the file.
 * @param isSecret Whether only the owner may read the file. Ignored unless `user` is numeric.
 */
export function fileEntry(name: string, text: string, user = '', isSecret = false): Entry {
  const owner = ownerOf(user);
  const header = { name, mode: isSecret && owner !== undefined ? 0o600 : 0o644, ...(owner ?? root), mtime: new Date() };
  return { header, content: Buffer.from(text) };
}

export const folderEntry = (name: string, owner: Owner, mode = 0o755): Entry => ({
  header: { name: `${name}/`, type: 'directory', mode, ...owner, mtime: new Date() },
});

const root: Owner = { uid: 0, gid: 0 };

/** Parses `uid` or `uid:gid`. Returns undefined for a user name. */
export function ownerOf(user: string): Owner | undefined {
  const [, uid, gid = uid] = /^(\d+)(?::(\d+))?$/.exec(user) ?? [];
  return uid === undefined ? undefined : { uid: Number(uid), gid: Number(gid) };
}

interface Reader {
  onData(piece: Buffer): void;
  end(): void;
}

/** Streams the content of each regular file to a reader. Returns all entries, including folders and links. */
export async function eachFile(
  archive: NodeJS.ReadableStream,
  read?: (header: Headers) => Reader,
): Promise<readonly Headers[]> {
  const headers: Headers[] = [];
  const entries = extract().on('entry', (header, content, next) => {
    headers.push(header);
    const reader = header.type === 'file' ? read?.(header) : undefined;
    if (reader !== undefined) content.on('data', reader.onData).on('end', reader.end);
    content.on('end', next).resume();
  });
  await pipeline(archive, entries);
  return headers;
}

/** Streams a file, folder, or link of this machine into an archive. Sockets and pipes are skipped. */
export async function addToArchive(archive: Pack, path: string, stats: Stats, fields: Headers): Promise<void> {
  const header = { ...fields, mtime: stats.mtime };
  if (stats.isDirectory()) archive.entry({ ...header, type: 'directory' });
  else if (stats.isSymbolicLink())
    archive.entry({ ...header, type: 'symlink', linkname: archivedPath(readlinkSync(path)) });
  else if (stats.isFile() && stats.size === 0) archive.entry(header, '');
  else if (stats.isFile()) {
    // Another process may append to the file while it is being read.
    await pipeline(createReadStream(path, { end: stats.size - 1 }), archive.entry({ ...header, size: stats.size }));
  }
}
