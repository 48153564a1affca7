/** The system calls of one process on its machine's disk. Each is atomic, and throws errors as Node reports them. */
import { constants } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { getSystemErrorMap } from 'node:util';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { File, FileError, Folder, type Node, Special } from '../../../disk/disk.ts';
import type { ByteRange } from '../../../disk/file-content.ts';
import { refuse } from '../../machine/escapes.ts';
import { diskPathOf } from '../../machine/files/paths.ts';
import { attributesOf, isOnDisk } from '../../machine/files/simulated-disk.ts';
import { recorderOf } from '../../machine/network/traffic.ts';
import type { Program } from '../programs/program.ts';
import { type CallDetails, type CallPaths, recordFileCall } from './call-steps.ts';
import { FileFailpoints } from './file-failpoints.ts';
import { diskOf, type MachineDisk, type ResolvedPath } from './machine-disk.ts';

const { O_APPEND, O_CREAT, O_DIRECTORY, O_DSYNC, O_EXCL, O_NOFOLLOW, O_RDWR, O_SYNC, O_TRUNC, O_WRONLY } = constants;

export type Path = string | Buffer | URL;

/** 0 to 2 are the standard streams. */
type Device = 0 | 1 | 2 | 'null' | 'random';

const devices: Readonly<Record<string, Device>> = {
  '/dev/stdin': 0,
  '/dev/stdout': 1,
  '/dev/stderr': 2,
  '/dev/null': 'null',
  '/dev/urandom': 'random',
  '/dev/random': 'random',
};

interface OpenFile {
  readonly path: string;
  readonly flags: number;
  readonly node: Node;
  readonly device?: Device;
  position: number;
  lastWrite?: ByteRange;
}

const errorsByCode = new Map([...getSystemErrorMap()].map(([errno, [code, text]]) => [code, { errno, text }]));

export function systemError(code: string, syscall: string, path?: Path, dest?: Path): Error {
  const { errno, text = 'unknown error' } = errorsByCode.get(code) ?? {};
  const names = [path, dest].flatMap((each) => (each === undefined ? [] : ` '${textOf(each)}'`)).join(' ->');
  const fields = { errno, code, syscall, ...(path && { path: textOf(path) }), ...(dest && { dest: textOf(dest) }) };
  return Object.assign(new Error(`${code}: ${text}, ${syscall}${names}`), fields);
}

export function textOf(path: Path): string {
  if (String(path).includes('\0')) {
    const message = "The argument 'path' must be a string, Uint8Array, or URL without null bytes.";
    throw Object.assign(new TypeError(message), { code: 'ERR_INVALID_ARG_VALUE' });
  }
  if (typeof path === 'string' || Buffer.isBuffer(path)) return String(path);
  if (path instanceof URL) return fileURLToPath(path);
  const message = `The "path" argument must be of type string or an instance of Buffer or URL. Received ${path}`;
  throw Object.assign(new TypeError(message), { code: 'ERR_INVALID_ARG_TYPE' });
}

export function flagsOf(flags: string | number): number {
  if (typeof flags === 'number') return flags;
  if (!/^(?:s?r|rs|x?w|wx|[xs]?a|a[xs])\+?$/.test(flags)) {
    const message = `The argument 'flags' is invalid. Received '${flags}'`;
    throw Object.assign(new TypeError(message), { code: 'ERR_INVALID_ARG_VALUE' });
  }
  const has = (letter: string, bits: number): number => (flags.includes(letter) ? bits : 0);
  const access = has('+', O_RDWR) || (flags.includes('r') ? 0 : O_WRONLY);
  return access | has('w', O_CREAT | O_TRUNC) | has('a', O_CREAT | O_APPEND) | has('x', O_EXCL) | has('s', O_SYNC);
}

const fail = (code: string): never => {
  throw Object.assign(new FileError('EINVAL'), { code });
};

export class SystemCalls {
  readonly machineDisk: MachineDisk;
  readonly failpoints: FileFailpoints;
  readonly #program: Program;
  readonly #open = new Map<number, OpenFile>();
  #lastFd = 16;

  constructor(program: Program) {
    this.#program = program;
    this.failpoints = new FileFailpoints(program);
    this.machineDisk = diskOf(program.machine);
    for (const fd of [0, 1, 2] as const) this.#open.set(fd, this.#deviceFile(fd));
  }

  /** Runs a call, and converts its error. A process that has ended can no longer change anything. */
  call<Result>(
    syscall: string,
    paths: readonly Path[],
    perform: (...diskPaths: string[]) => Result,
    details: CallDetails = {},
  ): Result {
    const program = this.#program;
    const shownPaths = this.#pathsOf(syscall, paths, details.fd);
    const performOnDisk = (): Result => {
      const error = details.isSync ? undefined : this.failpoints.apply(syscall, shownPaths, details.flags);
      if (error !== undefined) fail(error);
      return perform(...paths.map((path) => (textOf(path) ? diskPathOf(program.cwd, textOf(path)) : fail('ENOENT'))));
    };
    try {
      if (!program.isAlive) fail('EIO');
      const recorder = recorderOf(program);
      if (recorder === undefined) return performOnDisk();
      return recordFileCall(recorder, program, { syscall, paths: shownPaths, ...details }, performOnDisk);
    } catch (error) {
      throw error instanceof FileError ? systemError(error.code, syscall, ...paths) : error;
    }
  }

  #pathsOf(syscall: string, paths: readonly Path[], fd = -1): CallPaths {
    const openPath = this.#open.get(fd)?.path;
    if (openPath) return { given: [openPath], resolved: () => [openPath] };
    const resolve = (path: Path, index: number): string => {
      const isContentOfLink = syscall === 'symlink' && index === 0;
      if (isContentOfLink) return textOf(path);
      const diskPath = diskPathOf(this.#program.cwd, textOf(path));
      return orUndefined(() => this.machineDisk.find(diskPath, syscall === 'open').path) ?? diskPath;
    };
    return { given: paths, resolved: () => paths.map(resolve) };
  }

  existing(path: string, followsLast = true): ResolvedPath & { readonly node: Node } {
    const place = this.machineDisk.find(path, followsLast);
    return place.node === undefined ? fail('ENOENT') : { ...place, node: place.node };
  }

  /** Returns the inode of a descriptor or a path. */
  inode(syscall: string, target: Path | number, followsLast = true): Node {
    if (typeof target === 'number') return this.call(`f${syscall}`, [], () => this.file(target).node);
    return this.call(syscall, [target], (path) =>
      path in devices ? this.#deviceFile('null').node : this.existing(path, followsLast).node,
    );
  }

  /** Grants what root may do, which is everything except executing a file that has no execute bit. */
  access(target: Path, mode: number): void {
    if (!(mode >= 0 && mode <= 7)) {
      const message = `The value of "mode" is out of range. It must be >= 0 && <= 7. Received ${mode}`;
      throw Object.assign(new RangeError(message), { code: 'ERR_OUT_OF_RANGE' });
    }
    const node = this.inode('access', target);
    if (mode & constants.X_OK && !(node instanceof Folder || node.attributes.mode & 0o111))
      throw systemError('EACCES', 'access', target);
  }

  file(fd: number): OpenFile {
    return this.#open.get(fd) ?? fail('EBADF');
  }

  syncsAtStart(): boolean {
    return this.machineDisk.syncsAtStart(this.#program);
  }

  /** Whether each write to the file must be followed by a sync. */
  syncsWrites(fd: number): boolean {
    return ((this.#open.get(fd)?.flags ?? 0) & (O_SYNC | O_DSYNC)) !== 0;
  }

  isStandardInput(fd: number): boolean {
    return this.#open.get(fd)?.device === 0;
  }

  isStandardOutput(fd: number): boolean {
    const device = this.#open.get(fd)?.device;
    return device === 1 || device === 2;
  }

  open(target: Path, flags: number, mode: number): number {
    const file = this.call(
      'open',
      [target],
      (path) => (path in devices ? this.#deviceFile(devices[path] as Device) : this.#openFile(path, flags, mode)),
      { flags },
    );
    this.#open.set(++this.#lastFd, file);
    return this.#lastFd;
  }

  #openFile(requestedPath: string, flags: number, mode: number): OpenFile {
    const isExclusive = flags & O_CREAT && flags & O_EXCL;
    const place = this.machineDisk.find(requestedPath, !(isExclusive || flags & O_NOFOLLOW));
    const { path, node: found } = place;
    if (found === undefined && !(flags & O_CREAT)) fail('ENOENT');
    if (found !== undefined && isExclusive) fail('EEXIST');
    if (found instanceof Folder ? flags & (O_WRONLY | O_RDWR) : flags & O_DIRECTORY) {
      fail(found instanceof Folder ? 'EISDIR' : 'ENOTDIR');
    }
    if (found instanceof Special) fail('ELOOP');
    const node =
      found ?? this.#create(place, new File(attributesOf(constants.S_IFREG | (mode & 0o777 & ~this.#program.umask))));
    if (flags & O_TRUNC && found instanceof File) this.#resize(path, found, 0);
    return { path, flags, node, position: 0 };
  }

  #deviceFile(device: Device): OpenFile {
    const type = typeof device === 'number' ? constants.S_IFIFO : constants.S_IFCHR;
    return { path: '', flags: O_RDWR, node: new File(attributesOf(type | 0o666, 0)), device, position: 0 };
  }

  #create<Created extends Node>({ path, folder, name }: ResolvedPath, node: Created): Created {
    if (!folder.entries.has(name)) this.machineDisk.at(path).requireSpace(1);
    this.machineDisk.at(path).link(folder, name, node);
    this.machineDisk.notify({ kind: 'links', node });
    this.machineDisk.notifyOfEntry({ folder, name });
    return node;
  }

  close(fd: number): void {
    this.call('close', [], () => this.#open.delete(fd) || fail('EBADF'));
  }

  /** Reads at `position`, or at the file's own position if that is negative. */
  read(fd: number, target: Uint8Array, position: number): number {
    return this.call(
      'read',
      [],
      () => {
        const file = this.file(fd);
        if (file.device === 0) refuse(this.#program, 'read its standard input synchronously');
        if (file.device === 'random') return crypto.getRandomValues(target.subarray(0, 65_536)).length;
        if (!(file.node instanceof File)) return fail('EISDIR');
        if (file.flags & O_WRONLY) fail('EBADF');
        const count = file.node.content.read(position < 0 ? file.position : position, target);
        if (position < 0) file.position += count;
        return count;
      },
      { fd, bytes: target },
    );
  }

  write(fd: number, bytes: Buffer, position: number): number {
    return this.call(
      'write',
      [],
      () => {
        const file = this.file(fd);
        const { node, flags, device } = file;
        if (device === 1 || device === 2) this.#program.write(device, Buffer.from(bytes));
        if (device !== undefined) return bytes.length;
        if (!(node instanceof File && flags & (O_WRONLY | O_RDWR))) return fail('EBADF');
        const at = flags & O_APPEND ? node.content.size : position < 0 ? file.position : position;
        this.machineDisk.at(file.path).requireSpace(node.content.bytesToAllocate(at, bytes.length));
        if (bytes.length > 0) {
          this.machineDisk.at(file.path).write(node, at, bytes);
          this.#modified(node);
        }
        file.lastWrite = { offset: at, length: bytes.length };
        if (position < 0) file.position = at + bytes.length;
        this.machineDisk.followers.get(file.path)?.(bytes);
        return bytes.length;
      },
      { fd, bytes },
    );
  }

  /** Applies the failpoints before a sync waits for the disk. Returns the error that it must end with. */
  beginSync(fd: number, syscall: string | undefined): string | undefined {
    return this.failpoints.apply(syscall === 'fdatasync' ? syscall : 'fsync', this.#pathsOf('fsync', [], fd));
  }

  sync(fd: number, syscall = 'fsync', range?: ByteRange, error?: string): void {
    this.call(
      syscall,
      [],
      () => {
        const { node, device, path } = this.file(fd);
        if (device !== undefined) fail('EINVAL');
        if (error !== undefined) {
          if (node instanceof File) this.machineDisk.disk.loseSync(node, range);
          fail(error);
        }
        if (isOnDisk(path)) this.machineDisk.sync(node, range);
      },
      { fd, isSync: true },
    );
  }

  truncate(fd: number, size: number): void {
    this.call(
      'ftruncate',
      [],
      () => {
        const { path, node, flags } = this.file(fd);
        if (node instanceof File && flags & (O_WRONLY | O_RDWR)) this.#resize(path, node, size);
        else fail('EINVAL');
      },
      { fd },
    );
  }

  #resize(path: string, file: File, size: number): void {
    this.machineDisk.at(path).resize(file, size);
    this.#modified(file);
  }

  #modified(node: File): void {
    node.attributes.changedMs = Date.now();
    this.machineDisk.notify({ kind: 'modified', node });
  }

  /** Notifies watchers that an entry no longer has the node that it had. */
  #replaced(place: ResolvedPath): void {
    if (place.node !== undefined) this.machineDisk.notify({ kind: 'links', node: place.node });
    this.machineDisk.notifyOfEntry(place);
  }

  mkdir(target: Path, mode: number, isRecursive: boolean): string | undefined {
    return this.call('mkdir', [target], (path) => {
      if (isRecursive) return this.machineDisk.makeFolders(path, mode & 0o777 & ~this.#program.umask);
      const place = this.machineDisk.find(path, false);
      this.#create(place, new Folder(attributesOf(constants.S_IFDIR | (mode & 0o777 & ~this.#program.umask))));
      return undefined;
    });
  }

  rmdir(target: Path): void {
    this.call('rmdir', [target], (path) => {
      const place = this.existing(path, false);
      if (this.machineDisk.namesIn(place).length > 0) fail('ENOTEMPTY');
      this.machineDisk.at(place.path).removeFolder(place.folder, place.name);
      this.#replaced(place);
    });
  }

  unlink(target: Path): void {
    this.call('unlink', [target], (path) => {
      const place = this.existing(path, false);
      this.machineDisk.at(place.path).unlink(place.folder, place.name);
      this.#replaced(place);
    });
  }

  rename(source: Path, target: Path): void {
    this.call('rename', [source, target], (sourcePath, targetPath) => {
      const [from, to] = [this.existing(sourcePath, false), this.machineDisk.find(targetPath, false)];
      if (to.path.startsWith(`${from.path}/`)) fail('EINVAL');
      if (isOnDisk(from.path) !== isOnDisk(to.path)) fail('EXDEV');
      this.machineDisk.at(from.path).rename(from.folder, from.name, to.folder, to.name, true);
      if (from.node === to.node) return;
      this.machineDisk.notifyOfEntry(from);
      this.#replaced(to);
      this.machineDisk.notify({ kind: 'moved', node: from.node });
    });
  }

  link(source: Path, target: Path): void {
    this.call('link', [source, target], (sourcePath, targetPath) => {
      const [{ node, path }, place] = [this.existing(sourcePath, false), this.machineDisk.find(targetPath, false)];
      if (isOnDisk(path) !== isOnDisk(place.path)) fail('EXDEV');
      this.#create(place, node instanceof Folder ? fail('EPERM') : node);
    });
  }

  symlink(content: Path, target: Path): void {
    this.call('symlink', [content, target], (_, path) => {
      const place = this.machineDisk.find(path, false);
      this.#create(place, new Special(attributesOf(constants.S_IFLNK | 0o777), textOf(content), 0));
    });
  }

  readlink(target: Path): string {
    return this.call('readlink', [target], (path) => {
      const { node } = this.existing(path, false);
      return node instanceof Special ? node.target : fail('EINVAL');
    });
  }

  readdir(target: Path): readonly string[] {
    return this.call('scandir', [target], (path) => this.machineDisk.namesIn(this.machineDisk.find(path)));
  }
}
