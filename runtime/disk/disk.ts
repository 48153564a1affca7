/**
 * One node's disk: an in-memory file system that loses unsynced changes in a power failure.
 *
 * The model `xfs` preserves what XFS does:
 * - Syncing a file persists its content, and all directory changes up to the last one that involved it.
 * - Syncing a folder persists all directory changes up to the last one in that folder.
 * - Directory changes (create, link, rename, remove) and truncations are persisted in order, so each one implies all
 *   earlier ones.
 *
 * The model `ext4` adds that a file that was truncated or renamed over another is persisted with its content
 * (`auto_da_alloc`). On XFS, both the old and the new content can be lost.
 *
 * The model `posix` has only the guarantees of fsync(2): syncing a file persists its content but not its name, and syncing
 * a folder persists only the entries of that folder.
 *
 * Owners, modes, and times are never lost. In half of the power failures, everything else that no sync covers is lost,
 * except for the start of a torn write. The other half reorder writes, by the rules in write-back.ts:
 * - A plain power failure keeps some pages that were overwritten in place. It still loses all unsynced names and sizes,
 *   and at least one dirty page of each file, so that it always exposes a missing sync.
 * - A torn write keeps any subset of the dirty pages of all files. In most of those cases the journal was committed, so
 *   that files may have grown and, except under `posix`, all directory changes survive.
 */
import { channel } from 'node:diagnostics_channel';
import type { DiskModel } from '../../harness/options/spec-options.ts';
import type { Random } from '../../harness/support/random.ts';
import { type ByteRange, FileContent } from './file-content.ts';
import { writeBack } from './write-back.ts';

/** The effect of a power failure that kept a random subset of the dirty pages. */
export interface WriteBackCounts {
  keptPages: number;
  lostPages: number;
  /** The number of files in which a page survived although one that became dirty before it did not. */
  reorderedFiles: number;
}

/** Publishes `WriteBackCounts`, so that a campaign can check that its power failures reordered writes. */
export const writeBacks = channel('ftest:write-back');

/** The modes of fallocate(2) that the disk supports. */
export const allocationModes = { keepSize: 1, punchHole: 2, zeroRange: 0x10 } as const;

/** The errors that the file system returns, named as in errno(3). */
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

/** A file's metadata. */
export interface Attributes {
  /** Includes the file type, as in stat(2). */
  mode: number;
  uid: number;
  gid: number;
  /** Milliseconds since the Unix epoch. */
  readMs: number;
  changedMs: number;
}

let lastId = 1;

abstract class Inode {
  readonly id = ++lastId;
  readonly attributes: Attributes;
  /** The number of hard links. Unused for folders. */
  links = 0;
  /** The sequence number of the last directory change that involved this inode. */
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

/** An inode with immutable content: a symbolic link, socket, pipe, or device. */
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
  /** The readdir offset, which is greater than that of every earlier entry. */
  readonly position: number;
}

export class Folder extends Inode {
  readonly entries = new Map<string, Entry>();
  /** The entries that would survive a power failure. */
  readonly onDisk = new Map<string, Node>();
  /** The value of `lastChange` at the last sync under the model `posix`. */
  lastSyncedChange = 0;
  #lastPosition = 0;

  get(name: string): Node {
    const entry = this.entries.get(name);
    if (entry === undefined) throw new FileError('ENOENT');
    return entry.node;
  }

  set(name: string, node: Node): void {
    // Move the entry to the end, because readdir resumes from a position and needs them in order.
    this.entries.delete(name);
    this.entries.set(name, { node, position: ++this.#lastPosition });
  }
}

/** An update to a directory entry. An undefined `node` removes the entry. */
interface Edit {
  readonly folder: Folder;
  readonly name: string;
  readonly node: Node | undefined;
}

interface Change {
  readonly edits: readonly Edit[];
  /** A file that was truncated or renamed over another. */
  readonly file?: File | undefined;
  /** The size to which `file` was truncated. Absent if it was renamed. */
  readonly size?: number | undefined;
}

export interface DiskObserver {
  /** Called for each write and directory change. `isDurable` is valid until the next power failure. */
  changed(isDurable: () => boolean): void;
  beforePowerFailure(): void;
}

export class Disk {
  /** Contains one folder for each of the node's volumes. */
  readonly root: Folder;
  model: DiskModel = 'ext4';
  observer: DiskObserver | undefined;
  /** Directory changes that have not been persisted yet. */
  #journal: Change[] = [];
  #changes = 0;
  /** The file that a torn write affects. */
  protected lastWritten: File | undefined;
  readonly #random: Random | undefined;

  /** @param random Decides which unsynced pages survive a power failure. Without it, writes are never reordered. */
  constructor(attributes: Attributes, random?: Random) {
    this.#random = random;
    this.root = new Folder(attributes);
  }

  /** Adds a directory entry, for either a new inode or a hard link. */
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

  /** @param mayReplace Whether an existing entry at the new name may be overwritten. */
  rename(from: Folder, name: string, to: Folder, newName: string, mayReplace: boolean): void {
    const node = from.get(name);
    const replaced = to.entries.get(newName)?.node;
    if (replaced === node) return;
    if (replaced !== undefined && !mayReplace) throw new FileError('EEXIST');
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
    const affected = replaced === undefined ? [node] : [node, replaced];
    this.#change(edits, affected, replaced !== undefined && node instanceof File ? node : undefined);
  }

  /** Swaps two entries atomically, as RENAME_EXCHANGE does. `auto_da_alloc` does not apply to that. */
  exchange(from: Folder, name: string, to: Folder, otherName: string): void {
    const [node, other] = [from.get(name), to.get(otherName)];
    if (node === other) return;
    const edits = [
      { folder: from, name, node: other },
      { folder: to, name: otherName, node },
    ];
    this.#change(edits, [node, other]);
  }

  write(file: File, offset: number, data: Uint8Array): void {
    file.content.write(offset, data);
    this.lastWritten = file;
    this.observer?.changed(file.content.durabilityOf({ offset, length: data.length }));
  }

  /** Performs fallocate(2) with a valid combination of `allocationModes`. */
  allocate(file: File, { offset, length }: ByteRange, mode: number): void {
    const { keepSize, punchHole, zeroRange } = allocationModes;
    if (mode & (punchHole | zeroRange)) {
      file.content.clear(offset, length);
      this.observer?.changed(file.content.durabilityOf({ offset, length }));
    }
    if (!(mode & punchHole)) file.content.reserve(offset, length);
    if (!(mode & keepSize) && offset + length > file.content.size) this.resize(file, offset + length);
  }

  resize(file: File, size: number): void {
    const isShorter = size < file.content.size;
    file.content.resize(size);
    if (isShorter) this.#change([], [file], file, size);
  }

  /**
   * @param range Limits the sync of a file to the pages that overlap it, as for msync(2) or a write with O_DSYNC.
   * @param misdirected Whether one page is written to the wrong offset in the file.
   */
  sync(node: Node, range?: ByteRange, misdirected = false): void {
    this.#persistUpTo(node.lastChange, node);
    if (node instanceof File) node.content.sync(range, misdirected);
    else if (node instanceof Folder && this.model === 'posix') persistEntries(node);
  }

  /** Persists all changes. */
  syncAll(): void {
    this.#persistUpTo(this.#changes);
    if (this.model === 'posix') persistEntries(this.root, true);
    for (const { content } of this.files()) content.sync();
  }

  /** Yields every linked file, once for each of its links. */
  protected *files(folder = this.root): Generator<File> {
    for (const { node } of folder.entries.values()) {
      if (node instanceof File) yield node;
      if (node instanceof Folder) yield* this.files(node);
    }
  }

  /**
   * Simulates a power failure. The persisted state is copied to new inodes, so that old handles cannot affect it. Only
   * the volumes' folders keep their inodes, because they may be mounted.
   *
   * @param torn Whether the power fails during the last write. Unless writes are reordered, part of that write then
   * survives, along with all earlier writes to the same file.
   */
  failPower(torn = false): void {
    const random = this.writesBack ? this.#random : undefined;
    const reorders = random?.chance(1, 2);
    if (random !== undefined && reorders) this.#writeBack(random, torn);
    this.observer?.beforePowerFailure();
    const file = this.lastWritten;
    if (torn && !reorders && file !== undefined && !file.content.isSynced) {
      this.#persistUpTo(file.lastChange, file);
      file.content.tear();
    }
    this.#journal = [];
    this.lastWritten = undefined;
    const restored = new Map<Node, Node>();
    for (const { node } of this.root.entries.values()) restoreEntries(node as Folder, node as Folder, restored);
  }

  /** Whether some unsynced pages may have reached the disk when the power fails. */
  protected get writesBack(): boolean {
    return true;
  }

  #writeBack(random: Random, torn: boolean): void {
    const isCommitted = torn && random.chance(3, 4);
    if (isCommitted) this.#persistUpTo(this.#changes);
    const rules = { random, isCommitted, ordersAppends: this.model !== 'posix', alwaysLoses: !torn };
    const counts: WriteBackCounts = { keptPages: 0, lostPages: 0, reorderedFiles: 0 };
    for (const { content } of this.#filesOnDisk()) {
      const { dirtyPages } = content;
      const kept = writeBack(content, rules);
      counts.keptPages += kept.length;
      counts.lostPages += dirtyPages.length - kept.length;
      if (kept.some((page, i) => page !== dirtyPages[i])) counts.reorderedFiles++;
    }
    writeBacks.publish(counts);
  }

  /** Returns the files that have a durable name, in an order that depends only on those names. */
  #filesOnDisk(): readonly File[] {
    const found = new Set([...this.root.entries.values()].map(({ node }) => node));
    for (const node of found) {
      if (node instanceof Folder)
        for (const name of [...node.onDisk.keys()].sort()) found.add(node.onDisk.get(name) as Node);
    }
    return [...found].filter((node) => node instanceof File);
  }

  #change(edits: readonly Edit[], affected: readonly Node[], file?: File, size?: number): void {
    const number = ++this.#changes;
    if (this.model !== 'posix') this.#journal.push({ edits, file, size });
    for (const { folder, name, node } of edits) {
      if (node === undefined) folder.entries.delete(name);
      else folder.set(name, node);
      folder.lastChange = this.#changes;
      folder.attributes.changedMs = Date.now();
    }
    for (const node of affected) node.lastChange = this.#changes;
    this.observer?.changed(() =>
      this.model === 'posix'
        ? edits.every(({ folder }) => folder.lastSyncedChange >= number)
        : this.#changes - this.#journal.length >= number,
    );
  }

  /**
   * Persists the directory changes up to the sequence number `change`.
   *
   * @param writing A file whose content is skipped, because the caller is about to write it and that may fail in part.
   */
  #persistUpTo(change: number, writing?: Node): void {
    const kept = this.#journal.length - (this.#changes - change);
    if (kept <= 0) return;
    for (const { edits, file, size } of this.#journal.splice(0, kept)) {
      for (const { folder, name, node } of edits) {
        if (node === undefined) folder.onDisk.delete(name);
        else folder.onDisk.set(name, node);
      }
      if (file === undefined || file === writing) continue;
      if (this.model === 'ext4') file.content.sync();
      else if (size !== undefined) file.content.truncateOnDisk(size);
    }
  }
}

function persistEntries(folder: Folder, isRecursive = false): void {
  folder.lastSyncedChange = folder.lastChange;
  folder.onDisk.clear();
  for (const [name, { node }] of folder.entries) {
    folder.onDisk.set(name, node);
    if (isRecursive && node instanceof Folder) persistEntries(node, true);
  }
}

/** Fills `to` with copies of the persisted entries of `from`. */
function restoreEntries(from: Folder, to: Folder, restored: Map<Node, Node>): void {
  const onDisk = [...from.onDisk];
  to.entries.clear();
  to.onDisk.clear();
  for (const [name, old] of onDisk) {
    // Without a journal, a folder that was moved may be in two places, but it can have only one parent.
    if (old instanceof Folder && restored.has(old)) continue;
    const node = restored.get(old) ?? restoredCopyOf(old);
    if (!restored.has(old)) {
      restored.set(old, node);
      if (old instanceof Folder) restoreEntries(old, node as Folder, restored);
    }
    node.links++;
    to.set(name, node);
    to.onDisk.set(name, node);
  }
}

function restoredCopyOf(old: Node): Node {
  const attributes = { ...old.attributes };
  if (old instanceof Folder) return new Folder(attributes);
  if (old instanceof Special) return new Special(attributes, old.target, old.device);
  return new File(attributes, old.content.surviving());
}
