/**
 * Handles FUSE requests for a file system with one folder per node and one subfolder per volume. Requests are answered
 * immediately from memory, except for syncs on a slow disk and requests to a disk without power.
 *
 * A sync takes effect when it is answered, so a power failure loses the data of every sync that is still in flight. A
 * slow sync covers no later write, because the kernel locks the file until the sync returns.
 *
 * The kernel caches file pages. It forwards writes immediately, and changes to a memory mapping at the next sync. It
 * does not cache directory entries, because a power failure changes them.
 */

import { constants } from 'node:os';
import type { DiskModel } from '../../../harness/options/spec-options.ts';
import { randomStream } from '../../../harness/support/random.ts';
import { type Attributes, File, FileError, Folder, type Node, Special } from '../../disk/disk.ts';
import { FaultyDisk } from '../../disk/faulty-disk.ts';
import { opcodes, Reply, Request, writeBytesMax } from './fuse-messages.ts';

/** The inode number of the root folder (FUSE_ROOT_ID). */
const rootId = 1;

/**
 * How long after a power failure requests hang before they fail. The node is killed in that time, so it never sees the
 * error. They must fail eventually, because a killed process cannot exit while it has a request in flight.
 */
const hangMs = 1000;

const kinds = { folder: 0o040000, file: 0o100000, link: 0o120000 } as const;
const permissions = 0o7777;
const setGroupId = 0o2000;

/** O_DSYNC, which makes every write a sync. O_SYNC includes this bit. */
const dsyncFlag = 0o10000;

/** The FATTR_* bits that say which fields of a `setattr` request are valid. */
const validFields = { mode: 1, uid: 2, gid: 4, size: 8, atime: 16, mtime: 32, atimeNow: 128, mtimeNow: 256 } as const;

/** RENAME_NOREPLACE and RENAME_EXCHANGE, the flags of `rename2`. */
const noReplace = 1;
const exchange = 2;

/** FOPEN_KEEP_CACHE, which keeps the kernel's cached pages of a created file valid. */
const keepsCache = 2;

/** The FUSE features to enable: concurrent reads, large writes, and opening files and folders without a request. */
const featureFlags = (1 << 0) | (1 << 5) | (1 << 17) | (1 << 18) | (1 << 22) | (1 << 24);

/** Requests that are answered even without power, so that following a node's logs keeps working. */
const allowedWithoutPower = new Set<number>([opcodes.read, opcodes.getattr, opcodes.statfs, opcodes.release]);

const blockBytes = 4096;
/** The reported capacity is 1 TiB. */
const blocks = 2 ** 40 / blockBytes;

/** An inode that the kernel references, with its lookup count. */
interface ReferencedInode {
  readonly node: Node;
  readonly disk: FaultyDisk;
  lookups: number;
}

type Handler = (request: Request, response: Reply) => void;

export class FileSystem {
  readonly #root = new Folder(newAttributes(kinds.folder | 0o700));
  readonly #disks = new Map<string, FaultyDisk>();
  readonly #inodes = new Map<number, ReferencedInode>();
  /** For each slow sync in flight, the function that completes it, and its disk. */
  readonly #slowSyncs = new Map<() => void, FaultyDisk>();
  /** Files whose last request was a write with O_DSYNC. */
  readonly #syncedByWrite = new Set<number>();
  readonly #response = new Reply();
  readonly #reply: (response: Buffer) => void;
  /** Other opcodes get ENOSYS, after which the kernel uses a fallback or reports them as unsupported. */
  readonly #handlers: Readonly<Record<number, Handler>> = {
    [opcodes.init]: initialize,
    [opcodes.destroy]: () => {},
    [opcodes.release]: () => {},
    [opcodes.statfs]: (request, response) => {
      const disk = this.#inodes.get(request.node)?.disk;
      if (disk?.isFull) disk.onEffect('error');
      const free = disk?.isFull ? 0 : blocks;
      response.uint64(blocks, free, free, blocks, blocks).uint32(blockBytes, 255, blockBytes, 0, 0, 0, 0, 0, 0, 0);
    },
    [opcodes.getattr]: ({ node }, response) => response.attributes(this.#nodeOf(node)),
    [opcodes.setattr]: (request, response) => this.#setAttributes(request, response),
    [opcodes.lookup]: (request, response) => this.#lookUp(request, response),
    [opcodes.readdir]: (request, response) => this.#list(request, response),
    [opcodes.readlink]: ({ node }, response) => response.text((this.#nodeOf(node) as Special).target),
    [opcodes.read]: (request, response) => {
      const { content } = this.#nodeOf(request.node) as File;
      const [, offset, length] = [request.uint64(), request.uint64(), request.uint32()];
      response.fill(length, (target) => content.read(offset, target));
    },
    [opcodes.write]: (request, response) => this.#write(request, response),
    [opcodes.fallocate]: (request) => this.#allocate(request),
    [opcodes.fsync]: ({ node }) => this.#diskWith(node).sync(this.#nodeOf(node)),
    [opcodes.fsyncdir]: ({ node }) => this.#diskWith(node).sync(this.#nodeOf(node)),
    [opcodes.mkdir]: (request, response) => {
      const [mode] = [request.uint32(), request.uint32()];
      this.#linkInode(request, response, new Folder(this.#attributesIn(request, kinds.folder | mode)));
    },
    [opcodes.mknod]: (request, response) => {
      const [mode, device] = [request.uint32(), request.uint32(), request.uint64()];
      const attributes = this.#attributesIn(request, mode);
      const isFile = (mode & ~permissions) === kinds.file;
      this.#linkInode(request, response, isFile ? new File(attributes) : new Special(attributes, '', device));
    },
    [opcodes.create]: (request, response) => {
      const [, mode] = [request.uint32(), request.uint32(), request.uint64()];
      this.#linkInode(request, response, new File(this.#attributesIn(request, kinds.file | (mode & permissions))));
      response.uint64(0).uint32(keepsCache, 0);
    },
    [opcodes.symlink]: (request, response) => {
      const [name, target] = [request.name(), request.name()];
      this.#linkInode(request, response, new Special(this.#attributesIn(request, kinds.link | 0o777), target, 0), name);
    },
    [opcodes.link]: (request, response) => this.#linkInode(request, response, this.#nodeOf(request.uint64())),
    [opcodes.unlink]: (request) => this.#diskWith(request.node).unlink(this.#folderOf(request.node), request.name()),
    [opcodes.rmdir]: (request) =>
      this.#diskWith(request.node).removeFolder(this.#folderOf(request.node), request.name()),
    [opcodes.rename]: (request) => this.#rename(request, this.#folderOf(request.uint64()), 0),
    [opcodes.rename2]: (request) => {
      const [to, flags] = [this.#folderOf(request.uint64()), request.uint32(), request.uint32()];
      this.#rename(request, to, flags);
    },
  };

  /** @param reply Sends a reply to the kernel synchronously. */
  constructor(reply: (response: Buffer) => void) {
    this.#reply = reply;
  }

  /** Adds a node's disk, with a folder for each volume named 1, 2, and so on. */
  addDisk(name: string, volumes: number, model: DiskModel = 'ext4', seed?: number): void {
    const random = seed === undefined ? undefined : randomStream(seed, `disk ${name}`);
    const disk = new FaultyDisk(newAttributes(kinds.folder | 0o755), random);
    disk.model = model;
    for (let volume = 1; volume <= volumes; volume++) {
      disk.root.set(String(volume), new Folder(newAttributes(kinds.folder | 0o755)));
    }
    this.#disks.set(name, disk);
    this.#root.set(name, disk.root);
  }

  diskOf(name: string): FaultyDisk {
    return this.#disks.get(name) as FaultyDisk;
  }

  /** Fails the power of a disk, which stays off until it is restarted. Syncs in flight have no effect. */
  cutPower(name: string): void {
    const disk = this.diskOf(name);
    disk.cutPower();
    for (const [complete, owner] of this.#slowSyncs) if (owner === disk) complete();
  }

  /** @param message A request from the kernel. The caller may reuse the buffer afterwards. */
  handle(message: Buffer): void {
    const request = new Request(message);
    const { opcode, node } = request;
    const disk = this.#inodes.get(node)?.disk;
    if (opcode === opcodes.forget) this.#forget(node, request.uint64());
    else if (opcode === opcodes.batchForget) this.#forgetAll(request);
    else if (disk?.mayDelaySyncs && this.#isSync(message)) this.#delay(Buffer.from(message), disk);
    else this.#execute(request, disk);
  }

  #isSync(message: Buffer): boolean {
    const request = new Request(message);
    const { opcode, node } = request;
    // Most kernels follow a write with O_DSYNC by an fsync, which must not double the delay.
    if (opcode === opcodes.fsync) return !this.#syncedByWrite.delete(node);
    if (opcode !== opcodes.write) return opcode === opcodes.fsyncdir;
    const { isSync } = writeOf(request);
    if (isSync) this.#syncedByWrite.add(node);
    else this.#syncedByWrite.delete(node);
    return isSync;
  }

  #delay(message: Buffer, disk: FaultyDisk): void {
    const complete = (): void => {
      clearTimeout(timer);
      this.#slowSyncs.delete(complete);
      this.#execute(new Request(message), disk);
    };
    const timer = setTimeout(complete, disk.beginSync());
    this.#slowSyncs.set(complete, disk);
  }

  #execute(request: Request, disk: FaultyDisk | undefined): void {
    const { opcode, unique } = request;
    const diedAtMs = (): number | undefined => (allowedWithoutPower.has(opcode) ? undefined : disk?.powerFailedAtMs);
    const error = diedAtMs() === undefined ? this.#errorOf(request) : undefined;
    // This request may have caused the power failure.
    const sinceMs = diedAtMs();
    if (sinceMs === undefined) {
      this.#reply(this.#response.finish(unique, error === undefined ? 0 : constants.errno[error]));
      return;
    }
    const failure = Buffer.from(this.#response.finish(unique, constants.errno.EIO));
    setTimeout(() => this.#reply(failure), Math.max(0, sinceMs + hangMs - performance.now()));
  }

  /** Executes a request and fills in the reply. Returns the error code if it fails. */
  #errorOf(request: Request): FileError['code'] | undefined {
    const handler = this.#handlers[request.opcode];
    if (handler === undefined) return 'ENOSYS';
    try {
      handler(request, this.#response.begin());
      return undefined;
    } catch (error) {
      if (error instanceof FileError) return error.code;
      throw error;
    }
  }

  /** Links an inode into the request's folder. */
  #linkInode(request: Request, response: Reply, node: Node, name = request.name()): void {
    const disk = this.#diskWith(request.node);
    disk.requireSpace(blockBytes);
    disk.link(this.#folderOf(request.node), name, node);
    this.#replyWithEntry(node, disk, response);
  }

  /** Returns the attributes for a new inode in the request's folder, honoring the folder's setgid bit. */
  #attributesIn({ node, uid, gid }: Request, mode: number): Attributes {
    const { attributes } = this.#folderOf(node);
    if ((attributes.mode & setGroupId) === 0) return newAttributes(mode, uid, gid);
    const isFolder = (mode & ~permissions) === kinds.folder;
    return newAttributes(isFolder ? mode | setGroupId : mode, uid, attributes.gid);
  }

  #rename(request: Request, to: Folder, flags: number): void {
    if ((flags & ~(noReplace | exchange)) !== 0) throw new FileError('EINVAL');
    const [disk, from] = [this.#diskWith(request.node), this.#folderOf(request.node)];
    const [name, newName] = [request.name(), request.name()];
    if (flags === exchange) disk.exchange(from, name, to, newName);
    else disk.rename(from, name, to, newName, flags === 0);
  }

  #lookUp(request: Request, response: Reply): void {
    const name = request.name();
    const node = (this.#nodeOf(request.node) as Folder).get(name);
    this.#replyWithEntry(node, request.node === rootId ? this.diskOf(name) : this.#diskWith(request.node), response);
  }

  #list(request: Request, response: Reply): void {
    const { entries } = this.#nodeOf(request.node) as Folder;
    const [, after, capacity] = [request.uint64(), request.uint64(), request.uint32()];
    for (const [name, entry] of entries) {
      if (entry.position > after && !response.directoryEntry(name, entry, capacity)) return;
    }
  }

  #setAttributes(request: Request, response: Reply): void {
    const node = this.#nodeOf(request.node);
    const { attributes } = node;
    const [fields, , , size] = [request.uint32(), request.uint32(), request.uint64(), request.uint64()];
    const [, readS, changedS] = [request.uint64(), request.uint64(), request.uint64(), request.uint64()];
    const [readNs, changedNs] = [request.uint32(), request.uint32(), request.uint32()];
    const [mode, , uid, gid] = [request.uint32(), request.uint32(), request.uint32(), request.uint32()];
    if ((fields & validFields.size) !== 0) this.#diskWith(request.node).resize(node as File, size);
    if ((fields & validFields.mode) !== 0) attributes.mode = (attributes.mode & ~permissions) | (mode & permissions);
    if ((fields & validFields.uid) !== 0) attributes.uid = uid;
    if ((fields & validFields.gid) !== 0) attributes.gid = gid;
    if ((fields & validFields.atime) !== 0) attributes.readMs = readS * 1000 + readNs / 1e6;
    if ((fields & validFields.atimeNow) !== 0) attributes.readMs = Date.now();
    if ((fields & validFields.mtime) !== 0) attributes.changedMs = changedS * 1000 + changedNs / 1e6;
    if ((fields & (validFields.mtimeNow | validFields.size)) !== 0) attributes.changedMs = Date.now();
    response.attributes(node);
  }

  #write(request: Request, response: Reply): void {
    const disk = this.#diskWith(request.node);
    const file = this.#nodeOf(request.node) as File;
    const { offset, length, isSync } = writeOf(request);
    disk.requireSpace(file.content.bytesToAllocate(offset, length));
    disk.write(file, offset, request.rest(length));
    file.attributes.changedMs = Date.now();
    // Some kernels also send a separate fsync, which has no range and so covers the whole file.
    if (isSync) disk.sync(file, { offset, length });
    response.uint32(length, 0);
  }

  #allocate(request: Request): void {
    const disk = this.#diskWith(request.node);
    const file = this.#nodeOf(request.node) as File;
    const [, offset, length, mode] = [request.uint64(), request.uint64(), request.uint64(), request.uint32()];
    disk.allocate(file, { offset, length }, mode);
  }

  /** Replies with an inode's entry and increments its lookup count, which `forget` decrements. */
  #replyWithEntry(node: Node, disk: FaultyDisk, response: Reply): void {
    const inode = this.#inodes.get(node.id);
    if (inode === undefined) this.#inodes.set(node.id, { node, disk, lookups: 1 });
    else inode.lookups++;
    response.entry(node);
  }

  #forget(id: number, lookups: number): void {
    const inode = this.#inodes.get(id);
    if (inode === undefined) return;
    inode.lookups -= lookups;
    if (inode.lookups <= 0) this.#inodes.delete(id);
  }

  #forgetAll(request: Request): void {
    const [count] = [request.uint32(), request.uint32()];
    for (let i = 0; i < count; i++) this.#forget(request.uint64(), request.uint64());
  }

  #nodeOf(id: number): Node {
    const node = id === rootId ? this.#root : this.#inodes.get(id)?.node;
    if (node === undefined) throw new FileError('ENOENT');
    return node;
  }

  /** Returns a folder that a node may modify. A disk's root is off limits, because its entries are the volumes. */
  #folderOf(id: number): Folder {
    const node = this.#nodeOf(id) as Folder;
    if (node === this.#inodes.get(id)?.disk.root) throw new FileError('EPERM');
    return node;
  }

  #diskWith(id: number): FaultyDisk {
    const disk = this.#inodes.get(id)?.disk;
    if (disk === undefined) throw new FileError('EPERM');
    return disk;
  }
}

/** Reads the fields of a write request, up to its data. */
function writeOf(request: Request): { readonly offset: number; readonly length: number; readonly isSync: boolean } {
  const [, offset, length] = [request.uint64(), request.uint64(), request.uint32(), request.uint32()];
  const [, flags] = [request.uint64(), request.uint32(), request.uint32()];
  return { offset, length, isSync: (flags & dsyncFlag) !== 0 };
}

function initialize(request: Request, response: Reply): void {
  const [, , readAheadBytes, offered] = [request.uint32(), request.uint32(), request.uint32(), request.uint32()];
  response
    .uint32(7, 31, readAheadBytes, offered & featureFlags)
    // max_background and congestion_threshold.
    .uint16(16, 12)
    .uint32(writeBytesMax, 1)
    .uint16(writeBytesMax / blockBytes, 0)
    .uint32(0, 0, 0, 0, 0, 0, 0, 0);
}

const newAttributes = (mode: number, uid = 0, gid = 0): Attributes => {
  const nowMs = Date.now();
  return { mode, uid, gid, readMs: nowMs, changedMs: nowMs };
};
