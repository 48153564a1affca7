/** Describes simulated inodes with Node's own classes. */
import fs, { constants, type Dirent, type Stats } from 'node:fs';
import { File, Folder, type Node } from '../../../disk/disk.ts';
import type { Untyped } from '../../machine/running.ts';

const blockBytes = 4096;

const { S_IFMT, S_IFREG, S_IFDIR, S_IFLNK, S_IFIFO, S_IFCHR, S_IFBLK, S_IFSOCK } = constants;
const types = {
  ...{ isFile: S_IFREG, isDirectory: S_IFDIR, isSymbolicLink: S_IFLNK, isFIFO: S_IFIFO },
  ...{ isCharacterDevice: S_IFCHR, isBlockDevice: S_IFBLK, isSocket: S_IFSOCK },
};

/** Node's own `isFile` and its siblings cannot handle a bigint. */
const prototype = Object.create(fs.Stats.prototype);
for (const [name, type] of Object.entries(types)) {
  prototype[name] = function (this: Stats): boolean {
    return (Number(this.mode) & S_IFMT) === type;
  };
}

export function statsOf(node: Node, ino: number, isBigInt = false): Stats {
  const { mode, uid, gid, readMs, changedMs } = node.attributes;
  const size = node instanceof File ? node.content.size : node instanceof Folder ? blockBytes : node.target.length;
  const blocks = 8 * Math.ceil(size / blockBytes);
  const nlink = node instanceof Folder ? 2 : node.links;
  const fields: Record<string, unknown> = {};
  const numbers = { dev: 1, mode, nlink, uid, gid, rdev: 0, blksize: blockBytes, ino, size, blocks };
  for (const [name, value] of Object.entries(numbers)) fields[name] = isBigInt ? BigInt(value) : value;
  for (const [name, ms] of Object.entries({
    atime: readMs,
    mtime: changedMs,
    ctime: changedMs,
    birthtime: (node.attributes as Untyped).bornMs ?? changedMs,
  })) {
    Object.assign(fields, { [name]: new Date(ms), [`${name}Ms`]: isBigInt ? BigInt(Math.floor(ms)) : ms });
    if (isBigInt) fields[`${name}Ns`] = BigInt(Math.floor(ms)) * 1_000_000n;
  }
  return Object.create(prototype, Object.getOwnPropertyDescriptors(fields));
}

/** The status that `watchFile` reports for a missing file. */
export const missingStats = (isBigInt = false): Stats =>
  Object.assign(statsOf(new File({ mode: 0, uid: 0, gid: 0, readMs: 0, changedMs: 0 }), 0, isBigInt), {
    dev: isBigInt ? 0n : 0,
    blksize: isBigInt ? 0n : 0,
  });

const fileSystem: Readonly<Record<string, number>> = {
  ...{ type: 0xef53, bsize: blockBytes, frsize: blockBytes },
  ...{ blocks: 2 ** 24, bfree: 2 ** 23, bavail: 2 ** 23, files: 2 ** 20, ffree: 2 ** 19 },
};

/** The result of `statfs`, which is the same for every path. */
export const fileSystemStatsOf = (isBigInt = false): object =>
  Object.fromEntries(Object.entries(fileSystem).map(([name, value]) => [name, isBigInt ? BigInt(value) : value]));

export function direntOf(node: Node, name: string | Buffer, parentPath: string): Dirent {
  const { UV_DIRENT_FILE, UV_DIRENT_DIR, UV_DIRENT_LINK } = constants as Untyped;
  const type = node instanceof File ? UV_DIRENT_FILE : node instanceof Folder ? UV_DIRENT_DIR : UV_DIRENT_LINK;
  return new (fs.Dirent as Untyped)(name, type, parentPath);
}
