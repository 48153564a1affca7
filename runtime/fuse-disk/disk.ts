/**
 * The disk of one node, in memory: a file system that forgets at a power failure what was not synced.
 *
 * What it keeps is what Linux's file systems with a journal (ext4, XFS) keep, and no less:
 * - A sync of a file keeps its content, and the changes of names up to the last one that concerned it.
 * - A sync of a folder keeps the changes of names up to the last one in it.
 * - Changes of names (files that are made, linked, renamed, removed) are kept in their order: with one, all before it. So
 *   is a file that is cut short.
 * - A file that was renamed over another, or cut short, is kept with its content: else neither the old nor the new one
 *   would be there. ext4 does so by default (`auto_da_alloc`).
 * - Owners, modes, and times are never lost.
 *
 * A name that no sync has reached is lost, as is content: see fsync(2).
 */
import { FileContent } from './file-content.ts';

/** The errors that a file system answers with: as in errno(3). */
export type FileErrorCode =
  | 'ENOENT'
  | 'EEXIST'
  | 'ENOTEMPTY'
  | 'ENOTDIR'
  | 'EISDIR'
  | 'EINVAL'
  | 'ENOSPC'
  | 'EIO'
  | 'EPERM'
  | 'ENOSYS';

export class FileError extends Error {
  readonly code: FileErrorCode;

  constructor(code: FileErrorCode) {
    super(code);
    this.code = code;
  }
}

/** What a file has besides its content. */
export interface Attributes {
  /** With the kind of file, as stat(2) has it. */
  mode: number;
  uid: number;
  gid: number;
  /** Milliseconds since 1970. */
  readMs: number;
  changedMs: number;
}

let lastId = 1;

abstract class Inode {
  readonly id = ++lastId;
  readonly attributes: Attributes;
  /** How many names it has, where it is no folder. */
  links = 0;
  /** The last change of names that concerned it. */
  lastChange = 0;

  constructor(attributes: Attributes) {
    this.attributes = attributes;
  }
}

export class File extends Inode {
  readonly content: FileContent;

  constructor(attributes: Attributes, content = new FileContent()) {
    super(attributes);
    this.content = content;
  }
}

/** A symbolic link, a socket, a pipe, or a device: whatever never changes. */
export class Special extends Inode {
  readonly target: string;
  readonly device: number;

  constructor(attributes: Attributes, target: string, device: number) {
    super(attributes);
    this.target = target;
    this.device = device;
  }
}

export type Node = File | Special | Folder;

export interface Entry {
  readonly node: Node;
  /** Greater than that of all that were there before it. */
  readonly position: number;
}

export class Folder extends Inode {
  readonly entries = new Map<string, Entry>();
  /** The same as it is on disk. */
  readonly onDisk = new Map<string, Node>();
  #lastPosition = 0;

  get(name: string): Node {
    const entry = this.entries.get(name);
    if (entry === undefined) throw new FileError('ENOENT');
    return entry.node;
  }

  set(name: string, node: Node): void {
    // At the end: whoever is reading the folder goes on from a position.
    this.entries.delete(name);
    this.entries.set(name, { node, position: ++this.#lastPosition });
  }
}

/** A name in a folder that has another meaning now, or none. */
interface Edit {
  readonly folder: Folder;
  readonly name: string;
  readonly node: Node | undefined;
}

interface Change {
  readonly edits: readonly Edit[];
  /** Whose content is kept with the change. */
  readonly file?: File | undefined;
}

export class Disk {
  /** Has a folder for each volume of the node. */
  readonly root: Folder;
  /** Changes of names that are not on disk yet. */
  #journal: Change[] = [];
  #changes = 0;
  #lastWritten: File | undefined;

  constructor(attributes: Attributes) {
    this.root = new Folder(attributes);
  }

  /** A new name: of a new node, or one more for a file. */
  link(folder: Folder, name: string, node: Node): void {
    if (folder.entries.has(name)) throw new FileError('EEXIST');
    node.links++;
    this.#change([{ folder, name, node }], [node]);
  }

  unlink(folder: Folder, name: string): void {
    const node = folder.get(name);
    if (node instanceof Folder) throw new FileError('EISDIR');
    node.links--;
    this.#change([{ folder, name, node: undefined }], [node]);
  }

  removeFolder(folder: Folder, name: string): void {
    const node = folder.get(name);
    if (!(node instanceof Folder)) throw new FileError('ENOTDIR');
    if (node.entries.size > 0) throw new FileError('ENOTEMPTY');
    this.#change([{ folder, name, node: undefined }], [node]);
  }

  /** @param replaces whether another of the new name may be there, which is gone then. */
  rename(from: Folder, name: string, to: Folder, newName: string, replaces: boolean): void {
    const node = from.get(name);
    const replaced = to.entries.get(newName)?.node;
    if (replaced === node) return;
    if (replaced !== undefined && !replaces) throw new FileError('EEXIST');
    if (replaced instanceof Folder) {
      if (!(node instanceof Folder)) throw new FileError('EISDIR');
      if (replaced.entries.size > 0) throw new FileError('ENOTEMPTY');
    } else if (replaced !== undefined) {
      if (node instanceof Folder) throw new FileError('ENOTDIR');
      replaced.links--;
    }
    const edits = [
      { folder: from, name, node: undefined },
      { folder: to, name: newName, node },
    ];
    const concerned = replaced === undefined ? [node] : [node, replaced];
    this.#change(edits, concerned, replaced !== undefined && node instanceof File ? node : undefined);
  }

  write(file: File, offset: number, data: Uint8Array): void {
    file.content.write(offset, data);
    this.#lastWritten = file;
  }

  resize(file: File, size: number): void {
    const isShorter = size < file.content.size;
    file.content.resize(size);
    if (isShorter) this.#change([], [file], file);
  }

  /** @param misdirected a page of the file lands elsewhere in it. */
  sync(node: Node, misdirected = false): void {
    this.#keepUpTo(node.lastChange, node);
    if (node instanceof File) node.content.sync(misdirected);
  }

  /** Everything is on disk. */
  syncAll(): void {
    this.#keepUpTo(this.#changes);
    for (const { content } of this.files()) content.sync();
  }

  /** All files that have a name, once for each. */
  protected *files(folder = this.root): Generator<File> {
    for (const { node } of folder.entries.values()) {
      if (node instanceof File) yield node;
      if (node instanceof Folder) yield* this.files(node);
    }
  }

  /**
   * The power fails. What is on disk becomes new files and folders, whatever somebody still does to the old ones; but the
   * folders of the volumes stay, for somebody may have mounted them.
   *
   * @param torn in the middle of the last write: a part of it is on disk, and all that was written to that file before.
   */
  failPower(torn = false): void {
    const file = this.#lastWritten;
    if (torn && file !== undefined && !file.content.isSynced) {
      this.#keepUpTo(file.lastChange, file);
      file.content.tear();
    }
    this.#journal = [];
    this.#lastWritten = undefined;
    const revived = new Map<Node, Node>();
    for (const { node } of this.root.entries.values()) revive(node as Folder, node as Folder, revived);
  }

  #change(edits: readonly Edit[], concerned: readonly Node[], file?: File): void {
    this.#changes++;
    this.#journal.push({ edits, file });
    for (const { folder, name, node } of edits) {
      if (node === undefined) folder.entries.delete(name);
      else folder.set(name, node);
      folder.lastChange = this.#changes;
      folder.attributes.changedMs = Date.now();
    }
    for (const node of concerned) node.lastChange = this.#changes;
  }

  /** @param writing whose content is about to be written, and may not get there whole. */
  #keepUpTo(change: number, writing?: Node): void {
    const kept = this.#journal.length - (this.#changes - change);
    if (kept <= 0) return;
    for (const { edits, file } of this.#journal.splice(0, kept)) {
      for (const { folder, name, node } of edits) {
        if (node === undefined) folder.onDisk.delete(name);
        else folder.onDisk.set(name, node);
      }
      if (file !== writing) file?.content.sync();
    }
  }
}

/** Gives a folder what another has on disk. */
function revive(from: Folder, to: Folder, revived: Map<Node, Node>): void {
  const onDisk = [...from.onDisk];
  to.entries.clear();
  to.onDisk.clear();
  for (const [name, old] of onDisk) {
    const node = revived.get(old) ?? revivedOf(old);
    if (!revived.has(old)) {
      revived.set(old, node);
      if (old instanceof Folder) revive(old, node as Folder, revived);
    }
    node.links++;
    to.set(name, node);
    to.onDisk.set(name, node);
  }
}

function revivedOf(old: Node): Node {
  const attributes = { ...old.attributes };
  if (old instanceof Folder) return new Folder(attributes);
  if (old instanceof Special) return new Special(attributes, old.target, old.device);
  return new File(attributes, old.content.surviving());
}
