/**
 * The files of a supervised machine. Its root folder is in memory, and shows the real machine's files read-only. A
 * folder that must be writable is replaced by a private one, which links to the real entries if it should keep them.
 */

import { dirname, join, resolve } from 'node:path';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import {
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from '../checkpoint/taped-files.ts';

/** The supervisor creates the first two. The real contents of the others would differ between runs. */
const ownFolders = ['/proc', '/dev', '/sys', '/tmp', '/run', '/dev/shm', '/.ftest'];

const devices = { fd: '/proc/self/fd', stdin: 'fd/0', stdout: 'fd/1', stderr: 'fd/2' };

const symbolicLinksMax = 40;

/** A path below a device, which no call can use. */
const unresolvable = '/dev/null/loop';

/** Performs bind mounts inside the machine. The paths are pairs of a source and a target. */
type Mount = (...paths: readonly string[]) => void;

export class RootFolder {
  /** The root folder, as this process reaches it. Absolute symbolic links below it lead to real files. */
  path = '';
  /** The device number of the machine's own files. */
  device = 0;
  readonly #mount: Mount;
  /** The private folders that do not show a real folder's entries, and neither do the folders below them. */
  readonly #blank = new Set(ownFolders);
  /** The private folders that do. */
  readonly #linked = new Set(['/']);
  readonly #exposed = new Set<string>();
  readonly #written = new Set<string>();
  #sources = 0;

  constructor(path: string, mount: Mount) {
    this.moveTo(path);
    this.#mount = mount;
    for (const folder of ownFolders.slice(2)) mkdirSync(path + folder);
    for (const [name, target] of Object.entries(devices)) symlinkSync(target, `${path}/dev/${name}`);
    this.#linkRealEntries('/');
  }

  /** Called whenever a supervisor has taken over the machine. */
  moveTo(path: string): void {
    this.path = path;
    this.device = statSync(path).dev;
  }

  /** Shows the real entries of /tmp that the text mentions, because a project or a server may be installed there. */
  exposeMentioned(text: string): void {
    for (const [entry] of text.matchAll(/(?<![\w/.-])\/tmp\/[\w.@+-]+/g)) {
      if (this.#exposed.has(entry) || this.#isBlank(entry, '/tmp') || lstatOf(this.path + entry) !== undefined)
        continue;
      this.#exposed.add(entry);
      this.#mount(...this.#linkReal(entry));
    }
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

  /** Creates or replaces a file, and the folders above it. */
  write(path: string, content: string | Uint8Array, mode = 0o644): void {
    const file = this.resolve(path, false);
    this.#written.add(file);
    if (!this.#isWritable(dirname(file)) && lstatOf(this.path + file)?.isFile()) {
      this.#mount(this.writeScratch(content, mode), file);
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
    if (this.#linked.has(folder)) return;
    if (lstatOf(folder) === undefined) {
      this.#makeWritable(dirname(folder));
      mkdirSync(this.path + folder, { recursive: true });
    } else {
      this.#cover(folder);
      this.#linkRealEntries(folder);
    }
    this.#linked.add(folder);
  }

  #cover(folder: string): void {
    const source = `/.ftest/${++this.#sources}`;
    mkdirSync(this.path + source);
    this.#mount(source, folder);
  }

  #linkRealEntries(folder: string): void {
    const entries = readdirSync(folder).map((name) => join(folder, name));
    const shown = entries.filter((entry) => !this.#blank.has(entry) && entry !== '/.host').sort();
    this.#mount(...shown.flatMap((entry) => this.#linkReal(entry)));
  }

  /** Returns the mount that a folder needs. */
  #linkReal(path: string): readonly string[] {
    const stats = lstatOf(path);
    if (stats?.isDirectory()) {
      mkdirSync(this.path + path);
      return [`/.host${path}`, path];
    }
    if (stats !== undefined)
      symlinkSync(stats.isSymbolicLink() ? readlinkSync(path) : `/.host${path}`, this.path + path);
    return [];
  }
}

function lstatOf(path: string): ReturnType<typeof lstatSync> {
  return orUndefined(() => lstatSync(path));
}

/** This process cannot read /proc/self of the machine. */
function linkTargetOf(path: string): string {
  return orUndefined(() => readlinkSync(path)) ?? unresolvable;
}
