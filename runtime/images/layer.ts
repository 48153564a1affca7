/** Applies the entries of one layer to a tree. See "Image Layer Filesystem Changeset" in the OCI image specification. */
import { posix } from 'node:path';
import { attributesOf, type FileTree, type Folder, implicitAttributes, pathOf } from './file-tree.ts';
import { damaged } from './image-errors.ts';
import { quotedName, type TarEntry } from './tar-header.ts';
import type { ContentSink } from './tar-reader.ts';

const whiteoutPrefix = '.wh.';
const opaqueMarker = '.wh..wh..opq';
/** The number of symbolic links that Linux follows in one path. */
const linksMax = 40;

/** The deepest existing folder of a path, and the names below it that are not folders yet. */
interface Resolved {
  readonly folder: Folder;
  readonly missing: readonly string[];
}

/** A whiteout comes after entries that followed a link of a lower layer, which it may have to hide from them. */
export class LateWhiteout extends Error {}

export const isWhiteout = ({ name }: TarEntry): boolean => splitPath(name).at(-1)?.startsWith(whiteoutPrefix) ?? false;

export class Layer {
  readonly #tree: FileTree;
  /** The names that this layer has written in each folder. Its own whiteouts do not hide them. */
  readonly #written = new Map<Folder, Set<string>>();
  #hasFollowedLowerLinks = false;

  constructor(tree: FileTree) {
    this.#tree = tree;
  }

  get hasFollowedLowerLinks(): boolean {
    return this.#hasFollowedLowerLinks;
  }

  apply(entry: TarEntry): ContentSink | undefined {
    this.#tree.count(entry.name.length + entry.target.length);
    const parents = splitPath(entry.name);
    const name = parents.pop();
    // AUFS keeps its metadata in such folders.
    if (parents.some((parent) => parent.startsWith(whiteoutPrefix))) return undefined;
    if (name === undefined) {
      if (entry.type !== 'folder') throw damaged('the root of a layer is not a folder');
      this.#tree.setAttributes(this.#tree.root, attributesOf(entry));
    } else if (name.startsWith(whiteoutPrefix)) this.#applyWhiteout(parents, name);
    else return this.#add(this.#makeFolders(parents), name, entry);
    return undefined;
  }

  #add(parent: Folder, name: string, entry: TarEntry): ContentSink | undefined {
    this.#written.set(parent, (this.#written.get(parent) ?? new Set<string>()).add(name));
    const existing = parent.children.get(name);
    if (entry.type === 'hard-link') this.#addHardLink(parent, name, entry);
    else if (entry.type !== 'folder') return this.#tree.addLeaf(parent, name, entry.type, entry);
    else if (existing?.type === 'folder') this.#tree.setAttributes(existing, attributesOf(entry));
    else this.#tree.addFolder(parent, name, attributesOf(entry));
    return undefined;
  }

  #addHardLink(parent: Folder, name: string, entry: TarEntry): void {
    const parents = splitPath(entry.target);
    const targetName = parents.pop() ?? '';
    const { folder, missing } = this.#resolve(parents);
    const leaf = missing.length === 0 ? folder.children.get(targetName) : undefined;
    if (leaf === undefined || leaf.type === 'folder') {
      throw damaged(
        `the hard link ${quotedName(entry.name)} refers to ${quotedName(entry.target)}, which is not a file of the image`,
      );
    }
    this.#tree.addHardLink(parent, name, leaf, pathOf(folder, targetName), entry);
  }

  #applyWhiteout(parents: readonly string[], name: string): void {
    if (this.#hasFollowedLowerLinks) throw new LateWhiteout();
    // If this layer has replaced a folder by a link, whiteouts of the folder's files must not hit the link's target.
    const { folder, missing } = this.#resolve(parents, 'lower');
    if (missing.length > 0) return;
    const hidden = name === opaqueMarker ? folder.children.keys() : [name.slice(whiteoutPrefix.length)];
    for (const child of hidden) this.#hide(folder, child);
  }

  /** Removes everything that lower layers have contributed at a name and below it. */
  #hide(parent: Folder, name: string): void {
    const inode = parent.children.get(name);
    if (inode?.type === 'folder') {
      for (const child of inode.children.keys()) this.#hide(inode, child);
    }
    if (this.#hasWritten(parent, name)) return;
    if (inode?.type === 'folder' && inode.children.size > 0) this.#tree.setAttributes(inode, implicitAttributes);
    else this.#tree.remove(parent, name);
  }

  #hasWritten(parent: Folder, name: string): boolean {
    return this.#written.get(parent)?.has(name) ?? false;
  }

  #makeFolders(path: readonly string[]): Folder {
    let { folder, missing } = this.#resolve(path);
    for (const name of missing) {
      this.#tree.count(name.length);
      folder = this.#tree.addFolder(folder, name, implicitAttributes);
    }
    return folder;
  }

  /** Resolves a path as if the tree were the root of the file system, with the links of all layers or only of lower ones. */
  #resolve(path: readonly string[], layers: 'all' | 'lower' = 'all'): Resolved {
    const pending = [...path].reverse();
    const missing: string[] = [];
    let folder = this.#tree.root;
    let links = 0;
    for (let name = pending.pop(); name !== undefined; name = pending.pop()) {
      const inode = missing.length === 0 ? folder.children.get(name) : undefined;
      if (name === '..') {
        if (missing.pop() === undefined) folder = folder.parent ?? folder;
      } else if (inode?.type === 'folder') folder = inode;
      else if (inode?.type === 'symlink' && (layers === 'all' || !this.#hasWritten(folder, name))) {
        if (++links > linksMax) throw damaged(`${quotedName(path.join('/'))} has a loop of symbolic links`);
        if (layers === 'all' && !this.#hasWritten(folder, name)) this.#hasFollowedLowerLinks = true;
        if (inode.target.startsWith('/')) folder = this.#tree.root;
        pending.push(...namesIn(inode.target).reverse());
      } else missing.push(name);
    }
    return { folder, missing };
  }
}

const namesIn = (path: string): string[] => path.split('/').filter((name) => name !== '' && name !== '.');

function splitPath(path: string): string[] {
  const names = namesIn(path.includes('..') ? posix.normalize(path) : path);
  if (names[0] === '..') throw damaged(`the path ${quotedName(path)} leads out of the root`);
  return names;
}
