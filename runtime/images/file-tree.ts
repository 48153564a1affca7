/**
 * A folder on disk and its mirror in memory. Every path that reaches the kernel consists of folders that this tree has
 * created and one more name, which is never followed. No symbolic link can therefore lead a write out of the root.
 */
import {
  chmodSync,
  closeSync,
  fchmodSync,
  futimesSync,
  linkSync,
  mkdirSync,
  openSync,
  rmdirSync,
  symlinkSync,
  unlinkSync,
  utimesSync,
  writeSync,
} from 'node:fs';
import { checkLimit } from './image-errors.ts';
import { limits } from './limits.ts';
import type { TarEntry } from './tar-header.ts';
import type { ContentSink } from './tar-reader.ts';

/** The owner and the permissions in the image. */
export interface Attributes {
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
}

export interface Folder {
  readonly type: 'folder';
  readonly parent: Folder | undefined;
  /** The root's name is its real path. Like all names, it has one character per byte. */
  readonly name: string;
  readonly depth: number;
  readonly children: Map<string, Inode>;
  attributes: Attributes;
}

/** Any inode except a folder. Hard links share one object, and special files exist only in memory. */
export interface Leaf {
  readonly type: 'file' | 'symlink' | 'special';
  readonly target: string;
  readonly size: number;
  attributes: Attributes;
}

export type Inode = Folder | Leaf;

export const implicitAttributes: Attributes = { uid: 0, gid: 0, mode: 0o755 };

export const attributesOf = ({ type, uid, gid, mode }: TarEntry): Attributes => ({
  uid,
  gid,
  mode: type === 'symlink' ? 0o777 : mode,
});

/** Returns the mode on disk, which gives this user full access, and is never setuid or setgid. */
export function realMode({ type, attributes: { mode } }: Inode): number {
  const isExecutable = type === 'folder' || (mode & 0o111) !== 0;
  return (mode & 0o1777) | (isExecutable ? 0o700 : 0o600);
}

export function pathOf(folder: Folder | undefined, name: string): Buffer {
  let path = name;
  for (let above = folder; above !== undefined; above = above.parent) path = `${above.name}/${path}`;
  return Buffer.from(path, 'latin1');
}

export class FileTree {
  readonly root: Folder;
  #openFile: number | undefined;
  #entryCount = 0;
  #nameBytes = 0;

  constructor(path: string) {
    this.root = this.addFolder(undefined, Buffer.from(path).toString('latin1'), implicitAttributes);
  }

  /** Counts an entry against the limits. */
  count(nameBytes: number): void {
    this.#nameBytes += nameBytes;
    checkLimit(this.#nameBytes, limits.nameBytes, 'bytes in names');
    checkLimit(++this.#entryCount, limits.entries, 'entries');
  }

  addFolder(parent: Folder | undefined, name: string, attributes: Attributes): Folder {
    const depth = parent === undefined ? 0 : parent.depth + 1;
    checkLimit(depth, limits.folderDepth, 'nested folders');
    const folder: Folder = { type: 'folder', parent, name, depth, children: new Map(), attributes };
    if (parent !== undefined) this.#replace(parent, name, folder);
    mkdirSync(pathOf(parent, name));
    this.setAttributes(folder, attributes);
    return folder;
  }

  setAttributes(folder: Folder, attributes: Attributes): void {
    folder.attributes = attributes;
    chmodSync(pathOf(folder.parent, folder.name), realMode(folder));
  }

  /** Returns a sink for the content if the leaf is a regular file. */
  addLeaf(parent: Folder, name: string, type: Leaf['type'], entry: TarEntry): ContentSink | undefined {
    const leaf: Leaf = { type, target: entry.target, size: entry.size, attributes: attributesOf(entry) };
    this.#replace(parent, name, leaf);
    if (type === 'symlink') symlinkSync(Buffer.from(entry.target, 'latin1'), pathOf(parent, name));
    if (type !== 'file') return undefined;
    const file = openSync(pathOf(parent, name), 'wx', 0o600);
    this.#openFile = file;
    return {
      write: (chunk) => {
        for (let at = 0; at < chunk.length; ) at += writeSync(file, chunk, at);
      },
      end: () => {
        fchmodSync(file, realMode(leaf));
        futimesSync(file, timeOf(entry), timeOf(entry));
        this.close();
      },
    };
  }

  /** Adds a name for the leaf at `existing`. As in Docker, the attributes of the link's entry apply to the shared file. */
  addHardLink(parent: Folder, name: string, leaf: Leaf, existing: Buffer, entry: TarEntry): void {
    const path = pathOf(parent, name);
    if (parent.children.get(name) !== leaf) {
      this.#replace(parent, name, leaf);
      if (leaf.type !== 'special') linkSync(existing, path);
    }
    leaf.attributes = attributesOf({ ...entry, type: leaf.type });
    if (leaf.type !== 'file') return;
    chmodSync(path, realMode(leaf));
    utimesSync(path, timeOf(entry), timeOf(entry));
  }

  remove(parent: Folder, name: string): void {
    const inode = parent.children.get(name);
    if (inode === undefined) return;
    parent.children.delete(name);
    if (inode.type === 'folder') {
      for (const child of inode.children.keys()) this.remove(inode, child);
      rmdirSync(pathOf(parent, name));
    } else if (inode.type !== 'special') unlinkSync(pathOf(parent, name));
  }

  /** Closes the file that is being written, if any. */
  close(): void {
    const file = this.#openFile;
    this.#openFile = undefined;
    if (file !== undefined) closeSync(file);
  }

  /** Visits each inode on disk once. */
  forEach(visit: (inode: Inode, parent: Folder | undefined, name: string) => void): void {
    const seen = new Set<Inode>();
    const descend = (inode: Inode, parent: Folder | undefined, name: string): void => {
      if (inode.type === 'special' || seen.has(inode)) return;
      seen.add(inode);
      visit(inode, parent, name);
      if (inode.type !== 'folder') return;
      for (const [childName, child] of inode.children) descend(child, inode, childName);
    };
    descend(this.root, undefined, this.root.name);
  }

  #replace(parent: Folder, name: string, inode: Inode): void {
    this.remove(parent, name);
    parent.children.set(name, inode);
  }
}

const timeOf = ({ mtimeSeconds }: TarEntry): Date => new Date(1000 * mtimeSeconds);
