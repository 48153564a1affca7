/**
 * The files of a supervised machine. Its root folder is in memory, and shows the real machine's files read-only. A
 * folder that must be writable is replaced by a private one, which links to the real entries if it should keep them. A
 * project's folder is an overlay instead, which is writable at any depth (../supervisor/projects.c).
 */

import type { BigIntStats } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import type { StoreEntries } from '../../machine/files/store-entries.ts';
import {
  linkSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from '../checkpoint/taped-files.ts';

/** The supervisor creates the first three. The real contents of the others would differ between runs. */
const ownFolders = ['/proc', '/dev', '/.ftest', '/sys', '/tmp', '/run', '/dev/shm'];

const devices = { fd: '/proc/self/fd', stdin: 'fd/0', stdout: 'fd/1', stderr: 'fd/2', ptmx: 'pts/ptmx' };

const symbolicLinksMax = 40;

/** A path below a device, which no call can use. */
const unresolvable = '/dev/null/loop';

/** Each project uses this many inode numbers for the folders above a store, whether or not it has one. */
const reservedFolders = 4;

/** Sends a command to the supervisor, and returns its reply. */
type Request = (command: 'mount' | 'mountProject', paths: readonly string[]) => number;

type Mount = readonly [source: string, target: string];

const isBelow = (path: string, folder: string): boolean => path.startsWith(`${folder}/`);

/** Whether a file is in the lower layer of an overlay, in which a change separates it from its other hard links. */
export const isBelowOverlay = ({ ino }: BigIntStats): boolean => BigInt.asIntN(64, ino) < 0n;

export class RootFolder {
  /** The root folder, as this process reaches it. Absolute symbolic links below it lead to real files. */
  path = '';
  /** The device number of the root folder, and then that of each overlay. */
  #devices: readonly number[] = [];
  /** The mount point of each overlay that no other mount covers. */
  readonly #overlays: string[] = [];
  /** The folder that holds the changed files of each project. */
  readonly #upperLayers = new Map<string, string>();
  readonly #request: Request;
  readonly #mounts: Mount[] = [];
  /** Whether each project's folder has an overlay. */
  readonly #projects = new Map<string, boolean>();
  /** The private folders that do not show a real folder's entries, and neither do the folders below them. */
  readonly #blank = new Set(ownFolders);
  /** The private folders that do. */
  readonly #linked = new Set(['/']);
  readonly #exposed = new Set<string>();
  readonly #written = new Set<string>();
  #sources = 0;

  constructor(path: string, request: Request) {
    this.moveTo(path);
    this.#request = request;
    for (const folder of ownFolders.slice(3)) mkdirSync(path + folder);
    for (const [name, target] of Object.entries(devices)) symlinkSync(target, `${path}/dev/${name}`);
    this.#linkRealEntries('/');
  }

  /** Called whenever a supervisor has taken over the machine. */
  moveTo(path: string): void {
    this.path = path;
    this.#readDevices();
  }

  /** Identifies a file, even across a restore from a checkpoint, which changes the numbers of the machine's devices. */
  identityOf({ dev, ino }: BigIntStats): string {
    const index = this.#devices.indexOf(Number(dev));
    return index === -1 ? `${dev}:${ino}` : `own ${index}:${ino}`;
  }

  /** Whether the file at a place below `path` exists, and does not come from the real machine. */
  isPrivate(place: string): boolean {
    const stats = orUndefined(() => statSync(place, { bigint: true }));
    return stats !== undefined && this.#devices.includes(Number(stats.dev)) && !isBelowOverlay(stats);
  }

  /** Shows the real entries of /tmp that the text mentions, because a project or a server may be installed there. */
  exposeMentioned(text: string): void {
    for (const [entry] of text.matchAll(/(?<![\w/.-])\/tmp\/[\w.@+-]+/g)) {
      if (this.#exposed.has(entry) || this.#isBlank(entry, '/tmp') || lstatOf(this.path + entry) !== undefined)
        continue;
      this.#exposed.add(entry);
      this.#mount(this.#linkReal(entry));
    }
  }

  /**
   * Makes a real folder writable in memory, and hides ftest's store in it. If the kernel refuses, the folder stays
   * read-only, and the supervisor reports the cause when a program tries to change it.
   */
  addProject(path: string, store: StoreEntries): void {
    const folder = this.resolve(path);
    if (this.#projects.has(folder) || this.#isInOverlay(folder) || this.#isWritable(folder)) return;
    if (!lstatOf(this.path + folder)?.isDirectory()) return;
    const hidden = folder === process.cwd() ? store.all : [];
    this.#projects.set(folder, this.addOverlay(folder, folder, hidden));
  }

  /** Shows a real folder at a resolved path, and keeps all changes in memory. Returns false if the kernel refuses. */
  addOverlay(realFolder: string, path: string, hidden: readonly string[] = []): boolean {
    const layers = this.#createLayers(realFolder, hidden);
    if (this.#request('mountProject', [realFolder, layers]) !== 0) return false;
    this.#upperLayers.set(path, `${layers}/upper`);
    this.#overlays.push(`${layers}/merged`);
    this.#readDevices();
    this.#mount([[`${layers}/merged`, path], ...this.#mountsBelow(path)]);
    return true;
  }

  /**
   * Makes an empty, writable folder, and returns its resolved path. It is a mount of its own, so that files cannot be
   * renamed into it.
   */
  addVolume(path: string): string {
    const folder = this.resolve(path);
    if (this.#blank.has(folder)) return folder;
    if (lstatOf(this.path + folder) === undefined) this.#makeWritable(folder);
    this.#cover(folder);
    this.#blank.add(folder);
    return folder;
  }

  /** Shows a real folder read-only at a private path, unless that already exists. */
  showRealFolder(folder: string, path: string): void {
    if (lstatOf(this.path + path) !== undefined) return;
    mkdirSync(this.path + path);
    this.#mount([[`/.host${folder}`, path]]);
  }

  /** Creates or replaces a file, and the folders above it. */
  write(path: string, content: string | Uint8Array, mode = 0o644): void {
    const file = this.resolve(path, false);
    this.#written.add(file);
    const isWritable = this.#isWritable(dirname(file)) || this.#createInOverlay(dirname(file));
    if (!isWritable && lstatOf(this.path + file)?.isFile()) {
      this.#mount([[this.writeScratch(content, mode), file]]);
      return;
    }
    this.#makeWritable(dirname(file));
    rmSync(this.path + file, { force: true });
    writeFileSync(this.path + file, content, { mode, flag: 'wx' });
  }

  /** Returns the path of a new file in the machine. */
  writeScratch(content: string | Uint8Array, mode = 0o644, name = String(++this.#sources)): string {
    rmSync(`${this.path}/.ftest/${name}`, { force: true });
    writeFileSync(`${this.path}/.ftest/${name}`, content, { mode, flag: 'wx' });
    return `/.ftest/${name}`;
  }

  /**
   * Follows the symbolic links in a path as the machine's programs would. Only the result may be appended to `path`. A
   * missing part stays as it is.
   */
  resolve(path: string, followsLast = true): string {
    const names = path.split('/').filter((name) => name !== '');
    let resolved = '/';
    for (let links = 0; names.length > 0; ) {
      const next = join(resolved, names.shift() as string);
      const isLink = (followsLast || names.length > 0) && lstatOf(this.path + next)?.isSymbolicLink();
      const target = isLink ? linkTargetOf(this.path + next) : undefined;
      if (target === undefined) resolved = next;
      else if (++links > symbolicLinksMax) return unresolvable;
      else {
        if (target.startsWith('/')) resolved = '/';
        names.unshift(...target.split('/').filter((name) => name !== ''));
      }
    }
    return resolved;
  }

  /** Returns the real machine's path for an absolute path of this one, or undefined if the file is private. */
  realPathOf(path: string): string | undefined {
    const realPath = path.replace(/^\/\.host(?=\/)/, '');
    const normalized = resolve('/', realPath);
    return this.#isBlank(normalized) || this.#written.has(normalized) ? undefined : realPath;
  }

  /** Returns the size and the time of each file that does not come from the real machine, except those in the kernel's folders. */
  privateFileVersions(): ReadonlyMap<string, string> {
    const versions = new Map<string, string>();
    const visit = (place: string, path: string): void => {
      const stats = /^\/(?:proc|dev|sys|\.ftest|\.host)$/.test(path) ? undefined : lstatOf(place);
      if (stats === undefined || Number(stats.dev) !== this.#devices[0]) return;
      if (stats.isFile()) versions.set(path, `${stats.size} ${stats.mtimeMs}`);
      for (const name of (stats.isDirectory() && orUndefined(() => readdirSync(place))) || [])
        visit(`${place}/${name}`, `${path}/${name}`);
    };
    visit(`${this.path}/`, '');
    for (const [project, upper] of this.#upperLayers) visit(this.path + upper, project);
    return versions;
  }

  #readDevices(): void {
    this.#devices = ['', ...this.#overlays].map((folder) => statSync(this.path + folder).dev);
  }

  /** Whether the path is in a blank folder below `limit`. */
  #isBlank(path: string, limit = '/'): boolean {
    if (path === limit || this.#exposed.has(path)) return false;
    return this.#blank.has(path) || this.#isBlank(dirname(path), limit);
  }

  #isWritable(folder: string): boolean {
    return this.#linked.has(folder) || this.#isBlank(folder);
  }

  #makeWritable(folder: string): void {
    if (this.#isBlank(folder)) {
      mkdirSync(this.path + folder, { recursive: true });
      return;
    }
    if (this.#linked.has(folder) || this.#createInOverlay(folder)) return;
    if (lstatOf(folder) === undefined) {
      this.#makeWritable(dirname(folder));
      mkdirSync(this.path + folder, { recursive: true });
    } else {
      const hidden = this.#mountsBelow(folder);
      this.#cover(folder);
      this.#linkRealEntries(folder);
      this.#mount(hidden);
    }
    this.#linked.add(folder);
  }

  #cover(folder: string): void {
    const source = `/.ftest/${++this.#sources}`;
    mkdirSync(this.path + source);
    this.#mount([[source, folder]]);
  }

  #mount(mounts: readonly Mount[]): void {
    this.#mounts.push(...mounts);
    if (mounts.length > 0) this.#request('mount', mounts.flat());
  }

  /** Returns the mounts that a new one at the folder would hide. */
  #mountsBelow(folder: string): readonly Mount[] {
    return this.#mounts.filter(([, target]) => isBelow(target, folder));
  }

  #isInOverlay(path: string): boolean {
    return [...this.#projects].some(([project, hasOverlay]) => hasOverlay && isBelow(`${path}/`, project));
  }

  /** Returns false if the folder is not in an overlay, or if its real owner is another user. */
  #createInOverlay(folder: string): boolean {
    if (!this.#isInOverlay(folder)) return false;
    const create = (): true => {
      mkdirSync(`${this.path}${folder}/.ftest-test`, { recursive: true });
      rmSync(`${this.path}${folder}/.ftest-test`, { recursive: true });
      return true;
    };
    return orUndefined(create) ?? false;
  }

  /** Creates the folders of an overlay, in which whiteouts hide some real paths. Returns their parent. */
  #createLayers(project: string, hidden: readonly string[]): string {
    const layers = `/.ftest/${++this.#sources}`;
    const place = this.path + layers;
    const inUpper = (path: string): string => `${place}/upper${path.slice(project.length)}`;
    for (const name of ['', 'upper', 'work', 'merged']) mkdirSync(`${place}/${name}`);
    const parents = new Set(hidden.flatMap((path) => foldersBetween(project, path)));
    for (const parent of parents) mkdirSync(inUpper(parent), statSync(parent).mode);
    for (let i = parents.size; i < reservedFolders; i++) mkdirSync(`${place}/unused-${i}`);
    for (const path of hidden) linkSync(`${this.path}/.ftest/whiteout`, inUpper(path));
    return layers;
  }

  #linkRealEntries(folder: string): void {
    const entries = readdirSync(folder).map((name) => join(folder, name));
    const shown = entries.filter((entry) => !ownFolders.includes(entry) && entry !== '/.host').sort();
    this.#mount(shown.flatMap((entry) => this.#linkReal(entry)));
  }

  /** Returns the mount that a folder needs. */
  #linkReal(path: string): readonly Mount[] {
    const stats = lstatOf(path);
    if (stats?.isDirectory()) {
      mkdirSync(this.path + path);
      return [[`/.host${path}`, path]];
    }
    if (stats !== undefined)
      symlinkSync(stats.isSymbolicLink() ? readlinkSync(path) : `/.host${path}`, this.path + path);
    return [];
  }
}

/** The outermost comes first. */
function foldersBetween(ancestor: string, path: string): readonly string[] {
  const parent = dirname(path);
  return parent === ancestor ? [] : [...foldersBetween(ancestor, parent), parent];
}

function lstatOf(path: string): ReturnType<typeof lstatSync> {
  return orUndefined(() => lstatSync(path));
}

/** This process cannot read /proc/self of the machine. */
function linkTargetOf(path: string): string {
  return orUndefined(() => readlinkSync(path)) ?? unresolvable;
}
