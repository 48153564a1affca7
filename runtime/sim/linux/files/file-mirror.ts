/**
 * Connects the files of a supervised machine to their nodes in the disk model, from one power failure to the next.
 *
 * A file or folder that the model lacks is durable. It is added just before a program first changes it, so prepared data
 * costs nothing until then. A path is resolved and belongs to the machine, and a place is where this process finds it.
 */

import type { BigIntStats } from 'node:fs';
import { posix } from 'node:path';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { type Attributes, type Disk, File, Folder, type Node, Special } from '../../../disk/disk.ts';
import { type ByteRange, FileContent, pageBytes } from '../../../disk/file-content.ts';
import { addDurableEntry, attributesOf } from '../../machine/files/simulated-disk.ts';
import { lstatSync, readdirSync, readlinkSync, statSync } from '../checkpoint/taped-files.ts';
import { patchFile, readRange, readUsedPart, withAccess } from './file-access.ts';
import { Rollback } from './rollback.ts';
import { isBelowOverlay, type RootFolder } from './root-folder.ts';

/** A name in a folder. `node` is undefined if it does not exist. */
export interface MirroredEntry {
  readonly place: string;
  readonly folder: Folder;
  readonly name: string;
  readonly node: Node | undefined;
}

/** The inode numbers of an overlay need all 64 bits. */
const exactly = { bigint: true, throwIfNoEntry: false } as const;

const lstatOf = (place: string): BigIntStats | undefined => orUndefined(() => lstatSync(place, exactly));

const attributesIn = ({ mode, atimeMs, mtimeMs }: BigIntStats): Attributes => ({
  ...attributesOf(Number(mode), Number(mtimeMs)),
  readMs: Number(atimeMs),
});

export class FileMirror {
  /** The files that have had a shared mapping through a writable descriptor, by inode number. */
  readonly mappedFiles = new Map<number, File>();
  /** The files that may change without a system call, because such a mapping has been writable. */
  readonly writablyMapped = new Set<File>();
  readonly #files: RootFolder;
  readonly #root = new Folder(attributesOf(0, 0));
  readonly #filesByInode = new Map<string, File>();
  readonly #symbolicLinksByInode = new Map<string, Special>();
  /** The inode number that each node had at its latest `copyAttributes`. */
  readonly #inodes = new WeakMap<Node, bigint>();

  constructor(disk: Disk, files: RootFolder) {
    this.#files = files;
    // A power failure resets the entries of a volume's own folder, whereas `rollBack` needs the old ones.
    const volume = new Folder(attributesOf(0, 0));
    addDurableEntry(volume, '/', this.#root);
    disk.root.set('/', volume);
  }

  /** Call this before the entry changes. Returns undefined if its folder does not exist or is not on the disk. */
  entryAt(path: string): MirroredEntry | undefined {
    const folder = path !== '/' && this.#files.isOnDisk(path) ? this.#nodeAt(posix.dirname(path)) : undefined;
    if (!(folder instanceof Folder)) return undefined;
    const [place, name] = [this.#files.path + path, posix.basename(path)];
    return { place, folder, name, node: this.#childOf(folder, name, place) };
  }

  /** Returns the node of a link in /proc/PID/fd, unless that is not a file or a folder on the disk. */
  nodeOfDescriptor(link: string): Node | undefined {
    const stats = statSync(link, exactly);
    if (stats === undefined || !(stats.isFile() || stats.isDirectory())) return undefined;
    const known = this.#filesByInode.get(this.#files.identityOf(stats));
    if (known !== undefined) return known;
    const path = readlinkSync(link);
    if (!this.#files.isOnDisk(path) || path.startsWith('/memfd:')) return undefined;
    // A file from O_TMPFILE has no name yet.
    const node = stats.nlink > 0 ? this.#nodeAt(path) : this.nodeFor(link, stats);
    if (node instanceof File) this.#filesByInode.set(this.#files.identityOf(stats), node);
    return node;
  }

  knownFileAt(link: string): File | undefined {
    const stats = statSync(link, exactly);
    return stats && this.#filesByInode.get(this.#files.identityOf(stats));
  }

  /** Returns a node for a new name. It is a new one with durable content, unless the name is a hard link to a known file. */
  nodeFor(place: string, stats = lstatOf(place)): Node | undefined {
    if (stats === undefined) return undefined;
    const attributes = attributesIn(stats);
    if (stats.isDirectory()) return new Folder(attributes);
    if (stats.isSymbolicLink()) return this.#symbolicLinkFor(place, stats);
    if (!stats.isFile()) return new Special(attributes, '', 0);
    const known = this.#filesByInode.get(this.#files.identityOf(stats));
    if (known !== undefined) return known;
    const size = Number(stats.size);
    // Only a file of the real machine can stay unreadable, and programs cannot change that either.
    const bytes = orUndefined(() => readUsedPart(place, size));
    if (bytes === undefined) return undefined;
    const file = new File(attributes, FileContent.durable(bytes, size));
    if (!(isBelowOverlay(stats) && stats.nlink > 1)) this.#filesByInode.set(this.#files.identityOf(stats), file);
    return file;
  }

  /** Its hard links must share a node too, because renaming one of them to another does nothing. */
  #symbolicLinkFor(place: string, stats: BigIntStats): Special {
    const identity = this.#files.identityOf(stats);
    const known = stats.nlink > 1 && !isBelowOverlay(stats) ? this.#symbolicLinksByInode.get(identity) : undefined;
    const link = known ?? new Special(attributesIn(stats), readlinkSync(place), 0);
    this.#symbolicLinksByInode.set(identity, link);
    return link;
  }

  /** Copies all that is needed to create a node again under an earlier name: attributes, and everything below a folder. */
  preserve(node: Node | undefined, place: string): void {
    if (node === undefined) return;
    this.copyAttributes(node, place);
    if (node instanceof File) this.copyMappedChanges(node, place);
    if (!(node instanceof Folder)) return;
    for (const name of withAccess(place, () => readdirSync(place)).sort()) {
      this.preserve(this.#childOf(node, name, `${place}/${name}`), `${place}/${name}`);
    }
  }

  copyAttributes(node: Node | undefined, place: string): void {
    const stats = node && lstatOf(place);
    if (node === undefined || stats === undefined) return;
    Object.assign(node.attributes, attributesIn(stats));
    this.#inodes.set(node, stats.ino);
  }

  /** Copies the stores through mappings into the model. They cause no system call, so only a comparison finds them. */
  copyMappedChanges(file: File, place: string, range: ByteRange = { offset: 0, length: file.content.size }): void {
    if (!this.writablyMapped.has(file)) return;
    const start = range.offset - (range.offset % pageBytes);
    const end = Math.min(file.content.size, Math.ceil((range.offset + range.length) / pageBytes) * pageBytes);
    if (start < end) this.copyChanges(file, start, readRange(place, start, end - start));
  }

  copyAllMappedChanges(): void {
    if (this.writablyMapped.size === 0) return;
    for (const [node, place] of this.#nodes()) if (node instanceof File) this.copyMappedChanges(node, place);
  }

  /** Writes the pages that differ from the model's. */
  copyChanges(file: File, offset: number, bytes: Buffer): void {
    const known = Buffer.allocUnsafe(pageBytes);
    for (let at = 0; at < bytes.length; at += pageBytes) {
      const page = bytes.subarray(at, at + pageBytes);
      const length = Math.min(page.length, file.content.read(offset + at, known));
      if (known.compare(page, 0, length, 0, length) !== 0) file.content.write(offset + at, page.subarray(0, length));
    }
  }

  /** Calls `revert`, which reverts some pages of the model to their versions on disk, and does the same to the files. */
  revertPages(revert: () => void): void {
    this.copyAllMappedChanges();
    const files = [...this.#nodes()].flatMap(([node, place]) =>
      node instanceof File ? { place, content: node.content, pages: node.content.divergentPages } : [],
    );
    revert();
    for (const { place, content, pages } of files) patchFile(place, content, pages);
  }

  /**
   * Undoes the changes that have not reached the disk, and returns the files that have got a new inode. No program may be
   * running, and the mirror is useless afterwards.
   */
  rollBack(): readonly { readonly path: string; readonly formerInode: bigint }[] {
    this.copyAllMappedChanges();
    for (const [node, place] of this.#nodes()) {
      this.copyAttributes(node, place);
      if (node instanceof File) patchFile(place, node.content.surviving(), node.content.divergentPages);
    }
    return [...new Rollback().restoreNames(this.#root, this.#files.path)].map(([node, place]) => ({
      path: place.slice(this.#files.path.length),
      formerInode: this.#inodes.get(node) ?? 0n,
    }));
  }

  *#nodes(folder = this.#root, place = this.#files.path): Generator<readonly [node: Node, place: string]> {
    for (const [name, { node }] of folder.entries) {
      yield [node, `${place}/${name}`];
      if (node instanceof Folder) yield* this.#nodes(node, `${place}/${name}`);
    }
  }

  #nodeAt(path: string): Node | undefined {
    return path === '/' ? this.#root : this.entryAt(path)?.node;
  }

  #childOf(folder: Folder, name: string, place: string): Node | undefined {
    const known = folder.entries.get(name);
    if (known !== undefined) return known.node;
    const node = this.nodeFor(place);
    if (node !== undefined) addDurableEntry(folder, name, node);
    return node;
  }
}
