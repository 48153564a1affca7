/** Reads and writes tar archives, which Docker uses for images and for the files of containers. */

import { sep } from 'node:path';
import { dirname } from 'node:path/posix';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { extract, type Headers, pack } from 'tar-stream';
import { dataEnd, type StoredFile } from '../../file-damage.ts';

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
  const archive = pack();
  const mtime = new Date(0);
  const sorted = [...files].sort((a, b) => (a.path < b.path ? -1 : 1));
  const folders = new Set(sorted.flatMap(({ path }) => foldersAbove(path)));
  for (const name of [...folders].sort()) archive.entry({ name: `${name}/`, type: 'directory', mode: 0o755, mtime });
  for (const { path, content, executable, link } of sorted) {
    if (link !== undefined) {
      archive.entry({ name: path, type: 'symlink', linkname: link, mtime });
      continue;
    }
    archive.entry({ name: path, mode: executable ? 0o755 : 0o644, mtime }, content);
  }
  archive.finalize();
  return buffer(archive);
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

/** The only file in an archive. The header holds its owner, mode, and other metadata. */
export interface ArchiveFile {
  readonly header: Headers;
  readonly content: Buffer;
}

/** Reads the first file in an archive. Rejects if there is none. */
export async function firstFileOf(archive: NodeJS.ReadableStream): Promise<ArchiveFile> {
  const files: ArchiveFile[] = [];
  await eachFile(archive, (header) => {
    const pieces: Buffer[] = [];
    return { onData: (piece) => pieces.push(piece), end: () => files.push({ header, content: Buffer.concat(pieces) }) };
  });
  const [file] = files;
  if (file === undefined) throw new Error('expected an archive with a file in it');
  return file;
}

/** Archives one file with its original metadata and its current content. */
export function archiveOf({ header, content }: ArchiveFile): Promise<Buffer> {
  const archive = pack();
  archive.entry({ ...header, size: content.length }, content);
  archive.finalize();
  return buffer(archive);
}

/**
 * Archives one text file without its parent folders, so that existing folders keep their attributes.
 *
 * @param user The owner, as `uid` or `uid:gid`. If it is a user name, root owns the file.
 * @param isSecret Whether only the owner may read the file. Ignored unless `user` is numeric.
 */
export function fileArchiveOf(name: string, text: string, user = '', isSecret = false): Promise<Buffer> {
  const owner = ownerOf(user);
  const header = { name, mode: isSecret && owner !== undefined ? 0o600 : 0o644, ...(owner ?? root), mtime: new Date() };
  return archiveOf({ header, content: Buffer.from(text) });
}

/** An archive ends with two empty blocks. */
const endBytes = 1024;

/** Concatenates archives that this module created. */
export const joinArchives = (archives: readonly Buffer[]): Buffer =>
  Buffer.concat([...archives.map((archive) => archive.subarray(0, -endBytes)), Buffer.alloc(endBytes)]);

/** Archives a folder's entry without its contents, to set its owner. */
export function folderArchiveOf(name: string, owner: Owner, mode = 0o755): Promise<Buffer> {
  const archive = pack();
  archive.entry({ name: `${name}/`, type: 'directory', mode, ...owner, mtime: new Date() });
  archive.finalize();
  return buffer(archive);
}

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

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

/** Lists all entries of an archive, including folders and links. */
export async function headersOf(archive: NodeJS.ReadableStream): Promise<readonly Headers[]> {
  const headers: Headers[] = [];
  const entries = extract().on('entry', (header, content, next) => {
    headers.push(header);
    content.on('end', next).resume();
  });
  await pipeline(archive, entries);
  return headers;
}

/** Streams the content of each regular file to a reader. */
export async function eachFile(archive: NodeJS.ReadableStream, read: (header: Headers) => Reader): Promise<void> {
  const entries = extract();
  entries.on('entry', (header, content, next) => {
    if (header.type === 'file') {
      const reader = read(header);
      content.on('data', (piece: Buffer) => reader.onData(piece));
      content.on('end', () => reader.end());
    }
    content.on('end', next).resume();
  });
  await pipeline(archive, entries);
}
