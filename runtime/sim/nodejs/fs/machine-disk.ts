/**
 * The file system of a simulated machine. It is held in memory, and has the durability rules and the faults of the disk
 * that real nodes get (fuse-disk/). A file of the real machine is copied in when it is first used, so that a program can
 * read its own assets. Volumes start empty, and no write reaches a real file.
 */

import { constants, lstatSync, readFileSync, readlinkSync } from 'node:fs';
import { posix } from 'node:path';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import type { PathUse } from '../../../../harness/results/execution.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { File, FileError, Folder, type Node, Special } from '../../../disk/disk.ts';
import { FaultyDisk } from '../../../disk/faulty-disk.ts';
import { FileContent } from '../../../disk/file-content.ts';
import { type StoreEntries, storeEntriesOf } from '../../../disk/store-entries.ts';
import { diskPathOf, nativePathOf } from '../../machine/files/paths.ts';
import {
  addDurableEntry,
  attributesOf,
  importedMs,
  isOnDisk,
  memoryFolder,
  SimulatedDisk,
  type WrittenEntry,
} from '../../machine/files/simulated-disk.ts';
import { pathObserverOf } from '../../machine/files/used-paths.ts';
import type { Incarnation, Machine } from '../../machine/incarnation.ts';
import { ProcPath } from '../../machine/proc/proc-path.ts';
import { runAs, running } from '../../machine/running.ts';
import type { World } from '../../machine/world.ts';
import { procNodeOf } from './proc-folder.ts';

const symbolicLinksMax = 40;
const nameBytesMax = 255;

/** A path after its symbolic links have been followed. `node` is undefined if the last part does not exist. */
export interface ResolvedPath {
  readonly path: string;
  readonly folder: Folder;
  readonly name: string;
  readonly node: Node | undefined;
}

/** A change that watchers get: to a name in a folder, or to an inode's content or attributes, link count, or place. */
export type FileChange =
  | { readonly kind: 'entry'; readonly folder: Folder; readonly name: string }
  | { readonly kind: 'modified' | 'links' | 'moved'; readonly node: Node };

export function contentOf({ content }: File): Buffer {
  const bytes = Buffer.allocUnsafeSlow(content.size);
  content.read(0, bytes);
  return bytes;
}

export class MachineDisk extends SimulatedDisk {
  readonly #rootFolder = new Folder(attributesOf(constants.S_IFDIR | 0o755, importedMs));
  /** The real paths that have been looked at. Each is copied only once, so that it can be deleted. */
  readonly #imported = new Set<string>();
  readonly #inodeNumbers = new WeakMap<Node, number>();
  readonly #watchers = new Set<(change: FileChange) => void>();
  /** Performs the changes in the memory folder. It gets no faults. */
  readonly #memory = Object.assign(new FaultyDisk(attributesOf(0, 0)), { model: 'posix' as const });
  #inodes = 0;

  constructor(machine: Machine) {
    super(machine);
    this.disk.root.set('/', this.#rootFolder);
    this.reboot();
  }

  addVolume(path: string): void {
    this.volumes.add(diskPathOf('/', path));
    this.makeFolders(diskPathOf('/', path), 0o755, addDurableEntry);
  }

  /** Returns the file system of a resolved path. */
  at(path: string): FaultyDisk {
    return isOnDisk(path) ? this.disk : this.#memory;
  }

  /** Calls `watcher` for each change, until its owner ends or the returned function is called. */
  watch(owner: Incarnation, watcher: (change: FileChange) => void): () => void {
    this.#watchers.add(watcher);
    const forget = owner.onEnd(() => this.#watchers.delete(watcher));
    return () => {
      forget();
      this.#watchers.delete(watcher);
    };
  }

  notify(change: FileChange): void {
    for (const watcher of this.#watchers) watcher(change);
  }

  notifyOfEntry({ folder, name }: Pick<ResolvedPath, 'folder' | 'name'>): void {
    this.notify({ kind: 'entry', folder, name });
  }

  /** Creates a folder and its parents, and returns the first one that was missing. */
  makeFolders(
    path: string,
    mode: number,
    link: typeof addDurableEntry = (...entry) => this.at(path).link(...entry),
  ): string | undefined {
    const first = path === '/' ? undefined : this.makeFolders(posix.dirname(path), mode, link);
    const { folder, name, node } = this.find(path);
    if (node instanceof Folder) return first;
    if (node !== undefined) throw new FileError('EEXIST');
    link(folder, name, new Folder(attributesOf(constants.S_IFDIR | mode)));
    this.notifyOfEntry({ folder, name });
    return first ?? path;
  }

  /** Writes a file of the plan, durably. */
  writeDurably(plannedPath: string, bytes: Buffer): void {
    const path = diskPathOf('/', plannedPath);
    this.makeFolders(posix.dirname(path), 0o755, addDurableEntry);
    const { folder, name, node = new File(attributesOf(constants.S_IFREG | 0o644)) } = this.find(path);
    if (!(node instanceof File)) throw new FileError('EISDIR');
    if (!folder.entries.has(name)) addDurableEntry(folder, name, node);
    node.content.replace(bytes);
    this.notify({ kind: 'modified', node });
  }

  fileVersions(): ReadonlyMap<string, string> {
    const files = [...this.#changedNodes()].filter(([, node]) => node instanceof File);
    return new Map(files.map(([path, node]) => [path, String(node.attributes.changedMs)]));
  }

  *#changedNodes(folder = this.#rootFolder, path = ''): Generator<readonly [path: string, node: Node]> {
    for (const [name, { node }] of folder.entries) {
      if (node.attributes.changedMs !== importedMs) yield [`${path}/${name}`, node];
      if (node instanceof Folder) yield* this.#changedNodes(node, `${path}/${name}`);
    }
  }

  protected writtenEntries(): readonly WrittenEntry[] {
    const entries = [...this.#changedNodes()].map(([path, node]) => ({ path, isFile: node instanceof File }));
    return entries.filter(({ path }) => isOnDisk(path));
  }

  protected isReal(path: string): boolean {
    return this.#readReal(path, 'tested', (realPath) => lstatSync(realPath)) !== undefined;
  }

  protected read(path: string): Buffer {
    return contentOf(this.find(path).node as File);
  }

  protected remove(paths: readonly string[]): void {
    for (const { folder, name } of paths.map((path) => this.find(path, false))) {
      folder.entries.delete(name);
      folder.onDisk.delete(name);
    }
  }

  /** Resolves an absolute path. */
  find(path: string, followsLast = true, links = 0): ResolvedPath {
    const inProc = findInProc(path);
    if (inProc !== undefined) return inProc;
    let resolved: ResolvedPath = { path: '', folder: this.disk.root, name: '/', node: this.#rootFolder };
    const names = path.split('/').filter((name) => name !== '');
    for (const [i, name] of names.entries()) {
      const folder = resolved.node;
      if (!(folder instanceof Folder)) throw new FileError(folder === undefined ? 'ENOENT' : 'ENOTDIR');
      if (Buffer.byteLength(name) > nameBytesMax)
        throw Object.assign(new FileError('EINVAL'), { code: 'ENAMETOOLONG' });
      const parent = resolved.path;
      resolved = { path: `${parent}/${name}`, folder, name, node: this.#entryOf(folder, parent, name) };
      if (resolved.node instanceof Special && (followsLast || i < names.length - 1)) {
        if (links === symbolicLinksMax) throw Object.assign(new FileError('EINVAL'), { code: 'ELOOP' });
        return this.find(
          posix.resolve(parent || '/', resolved.node.target, ...names.slice(i + 1)),
          followsLast,
          links + 1,
        );
      }
    }
    return resolved;
  }

  /** Returns a folder's names in sorted order, without reading the real files among them. */
  namesIn({ path, node }: ResolvedPath): readonly string[] {
    if (!(node instanceof Folder)) throw new FileError(node === undefined ? 'ENOENT' : 'ENOTDIR');
    const real =
      ProcPath.parse(path)?.entries ??
      this.#readReal(path || '/', 'listed', (folder) => this.#store.visibleNamesIn(folder)) ??
      [];
    const notImported = real.filter((name) => !this.#imported.has(`${path}/${name}`));
    return [...new Set([...node.entries.keys(), ...notImported])].sort();
  }

  inodeOf(node: Node): number {
    if (!this.#inodeNumbers.has(node)) this.#inodeNumbers.set(node, ++this.#inodes);
    return this.#inodeNumbers.get(node) as number;
  }

  protected onTornWrite(): void {
    void this.failPower();
  }

  /** Programs use the model's own nodes, so only the memory folder needs to be replaced. */
  protected reboot(): void {
    let parent = this.#rootFolder;
    for (const name of memoryFolder.split('/').slice(1)) {
      const folder = new Folder(attributesOf(constants.S_IFDIR | 0o755, importedMs));
      parent.set(name, folder);
      parent = folder;
    }
  }

  protected filesIn(volume: string): readonly { readonly path: string; readonly bytes: Buffer }[] {
    return this.#filesIn(this.find(volume));
  }

  #filesIn(resolved: ResolvedPath): readonly { readonly path: string; readonly bytes: Buffer }[] {
    const { path, node } = resolved;
    if (!(node instanceof Folder)) return node instanceof File ? [{ path, bytes: contentOf(node) }] : [];
    return this.namesIn(resolved).flatMap((name) => this.#filesIn(this.find(`${path}/${name}`, false)));
  }

  #entryOf(folder: Folder, parent: string, name: string): Node | undefined {
    const path = `${parent}/${name}`;
    if (!this.#imported.has(path)) {
      this.#imported.add(path);
      const node = folder.entries.has(name) ? undefined : this.#readReal(path, 'tested', copyOf);
      if (node !== undefined) addDurableEntry(folder, name, node);
    }
    return folder.entries.get(name)?.node;
  }

  get #store(): StoreEntries {
    return this.machine.world.stateOf(storeEntriesOf);
  }

  #readReal<Result>(path: string, use: PathUse, read: (path: string) => Result): Result | undefined {
    // The real contents of the kernel's file systems would differ between runs.
    if (!isOnDisk(path) || [...this.volumes].some((volume) => `${path}/`.startsWith(`${volume}/`))) return undefined;
    return runAs(undefined, () => {
      const realPath = nativePathOf(path);
      if (this.#store.has(realPath)) return undefined;
      this.machine.world.stateOf(pathObserverOf).onPath?.(realPath, use);
      return orUndefined(() => read(realPath));
    });
  }
}

/** Returns undefined if the path is elsewhere. The folder is not part of the disk, so no change to it lasts. */
function findInProc(path: string): ResolvedPath | undefined {
  const procPath = ProcPath.parse(path);
  if (procPath === undefined || running.incarnation === undefined) return undefined;
  const node = procNodeOf(running.incarnation, procPath);
  if (node === undefined) throw new FileError('ENOENT');
  return { path, folder: new Folder(attributesOf(constants.S_IFDIR | 0o555)), name: posix.basename(path), node };
}

function copyOf(path: string): Node | undefined {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return undefined;
  const attributes = attributesOf(stats.mode, importedMs);
  if (stats.isDirectory()) return new Folder(attributes);
  if (stats.isSymbolicLink()) return new Special(attributes, readlinkSync(path), 0);
  return stats.isFile() ? new File(attributes, FileContent.durable(readFileSync(path))) : undefined;
}

const disksOf = (_: World): Map<Machine, MachineDisk> => new Map();

export const diskOf = (machine: Machine): MachineDisk =>
  getOrInsert(machine.world.stateOf(disksOf), machine, () => new MachineDisk(machine));
