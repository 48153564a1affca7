/**
 * The files of a machine that runs installed programs. Its root folder is in memory, and shows the real machine's files read-only. A
 * folder that must be writable is replaced by a private one, which links to the real entries if it should keep them. A
 * project's folder is an overlay instead, which is writable at any depth (../supervisor/projects.c).
 */
import { dirname, join, resolve } from 'node:path';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import type { StoreEntries } from '../../../disk/store-entries.ts';
import {
  mkdirSync,
  readdirSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  taped,
  writeFileSync,
} from '../checkpoint/taped-files.ts';
import type { Channel } from '../system-call.ts';
import { isBelow, lstatOf, realPathOf } from './resolve-path.ts';
import { type Mount, ownFolders, RootFolder } from './root-folder.ts';

export class HostRoot extends RootFolder {
  /** Whether each project's folder has an overlay. */
  readonly #projects = new Map<string, boolean>();
  /** The private folders that do not show a real folder's entries, and neither do the folders below them. */
  readonly #blank = new Set(ownFolders);
  /** The private folders that do. */
  readonly #linked = new Set(['/']);
  readonly #exposed = new Set<string>();
  readonly #written = new Set<string>();

  constructor(path: string, channel: Channel) {
    super(path, channel);
    this.#linkRealEntries('/');
  }

  /** The folders in which programs can write, as `privateEntries` takes them. */
  get writableFolders(): ReadonlyMap<string, string> {
    const covered = [...this.#linked, ...this.#blank].filter((path) => path !== '/' && !ownFolders.includes(path));
    return new Map([...covered.map((path) => [path, path] as const), ...this.changeFolders]);
  }

  /** Shows the real entries of /tmp that the text mentions, because a project or a server may be installed there. */
  exposeMentioned(text: string): void {
    for (const [entry] of text.matchAll(/(?<![\w/.-])\/tmp\/[\w.@+-]+/g)) {
      if (this.#exposed.has(entry) || this.#isBlank(entry, '/tmp') || lstatOf(this.path + entry) !== undefined)
        continue;
      this.#exposed.add(entry);
      this.mount(linkReal(this.path, entry));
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

  /** Lets programs write at a path outside the project, which may be a real folder or may not exist yet. */
  allowWrites(path: string, store: StoreEntries): void {
    this.exposeMentioned(path);
    let existing = this.resolve(path);
    if (lstatOf(this.path + existing) !== undefined) {
      if (lstatOf(existing) !== undefined && !isBelow(process.cwd(), existing)) this.addProject(existing, store);
      return;
    }
    while (lstatOf(this.path + existing) === undefined) existing = dirname(existing);
    if (lstatOf(existing)?.isDirectory()) this.#makeWritable(existing);
  }

  /** The volume starts empty. */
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
    this.mount([[`/.host${folder}`, path]]);
  }

  write(path: string, content: string | Uint8Array, mode = 0o644): void {
    const file = this.resolve(path, false);
    this.#written.add(file);
    const isWritable = this.#isWritable(dirname(file)) || this.#createInOverlay(dirname(file));
    if (!isWritable && lstatOf(this.path + file)?.isFile()) {
      this.mount([[this.writeScratch(content, mode), file]]);
      return;
    }
    this.#makeWritable(dirname(file));
    rmSync(this.path + file, { force: true });
    writeFileSync(this.path + file, content, { mode, flag: 'wx' });
  }

  placeOfProgram(path: string): string {
    return path;
  }

  realPathsOf(path: string): readonly string[] {
    const realPath = realPathOf(path);
    const normalized = resolve('/', realPath);
    return this.#isBlank(normalized) || this.#written.has(normalized) ? [] : [realPath];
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
      const hidden = this.mountsBelow(folder);
      this.#cover(folder);
      this.#linkRealEntries(folder);
      this.mount(hidden);
    }
    this.#linked.add(folder);
  }

  #cover(folder: string): void {
    this.mount([[this.createScratchFolder(), folder]]);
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

  #linkRealEntries(folder: string): void {
    this.mount(taped(linkRealEntries)(this.path, folder));
  }
}

/** Shows a real entry below a machine's root folder, and returns the mount that a folder needs. */
function linkReal(root: string, path: string): readonly Mount[] {
  const stats = lstatOf(path);
  if (stats?.isDirectory()) {
    mkdirSync(root + path);
    return [[`/.host${path}`, path]];
  }
  if (stats !== undefined) symlinkSync(stats.isSymbolicLink() ? readlinkSync(path) : `/.host${path}`, root + path);
  return [];
}

/** It is taped as a whole, so that a playback does not inspect the hundreds of entries of /etc again. */
function linkRealEntries(root: string, folder: string): readonly Mount[] {
  const entries = readdirSync(folder).map((name) => join(folder, name));
  const shown = entries.filter((entry) => !ownFolders.includes(entry) && entry !== '/.host').sort();
  return shown.flatMap((entry) => linkReal(root, entry));
}
