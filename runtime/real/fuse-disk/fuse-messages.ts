/**
 * The FUSE wire format; see linux/fuse.h, version 7.31. Numbers are in host byte order, which is assumed to be
 * little-endian. That holds on every Linux platform that Node.js supports except s390x.
 */
import { File, Folder, type Node } from '../../disk/disk.ts';

export const opcodes = {
  lookup: 1,
  forget: 2,
  getattr: 3,
  setattr: 4,
  readlink: 5,
  symlink: 6,
  mknod: 8,
  mkdir: 9,
  unlink: 10,
  rmdir: 11,
  rename: 12,
  link: 13,
  read: 15,
  write: 16,
  statfs: 17,
  release: 18,
  fsync: 20,
  init: 26,
  readdir: 28,
  fsyncdir: 30,
  create: 35,
  destroy: 38,
  batchForget: 42,
  fallocate: 43,
  rename2: 45,
} as const;

/** The largest write that fits in one request. */
export const writeBytesMax = 256 << 10;
/** The kernel requires a read buffer that can hold any request. */
export const requestBytesMax = writeBytesMax + 4096;

const requestHeaderBytes = 40;
const answerHeaderBytes = 16;

/** Reads a 64-bit integer, which is exact up to 2^53. */
const uint64At = (bytes: Buffer, at: number): number => bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32;

/** A request from the kernel, parsed in place from the read buffer. */
export class Request {
  readonly #bytes: Buffer;
  #at = requestHeaderBytes;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get opcode(): number {
    return this.#bytes.readUInt32LE(4);
  }

  /** The request id, which the reply must echo. */
  get unique(): Buffer {
    return this.#bytes.subarray(8, 16);
  }

  get node(): number {
    return uint64At(this.#bytes, 16);
  }

  get uid(): number {
    return this.#bytes.readUInt32LE(24);
  }

  get gid(): number {
    return this.#bytes.readUInt32LE(28);
  }

  // These methods consume the request's body in order.

  uint32(): number {
    this.#at += 4;
    return this.#bytes.readUInt32LE(this.#at - 4);
  }

  uint64(): number {
    this.#at += 8;
    return uint64At(this.#bytes, this.#at - 8);
  }

  /** Reads a name as Latin-1, because names need not be valid UTF-8. */
  name(): string {
    const end = this.#bytes.indexOf(0, this.#at);
    const name = this.#bytes.toString('latin1', this.#at, end);
    this.#at = end + 1;
    return name;
  }

  /** Returns the next `length` bytes without copying them. */
  rest(length: number): Buffer {
    return this.#bytes.subarray(this.#at, this.#at + length);
  }
}

/** Builds replies in a reusable buffer. */
export class Reply {
  readonly #bytes = Buffer.alloc(answerHeaderBytes + requestBytesMax);
  #at = answerHeaderBytes;

  /** Returns the encoded reply, which is valid until the next `begin`. */
  finish(unique: Uint8Array, errno = 0): Buffer {
    const length = errno === 0 ? this.#at : answerHeaderBytes;
    this.#bytes.writeUInt32LE(length, 0);
    this.#bytes.writeInt32LE(-errno, 4);
    this.#bytes.set(unique, 8);
    return this.#bytes.subarray(0, length);
  }

  begin(): this {
    this.#at = answerHeaderBytes;
    return this;
  }

  uint16(...values: readonly number[]): this {
    for (const value of values) this.#at = this.#bytes.writeUInt16LE(value, this.#at);
    return this;
  }

  uint32(...values: readonly number[]): this {
    for (const value of values) this.#at = this.#bytes.writeUInt32LE(value, this.#at);
    return this;
  }

  uint64(...values: readonly number[]): this {
    for (const value of values) this.uint32(value % 2 ** 32, Math.floor(value / 2 ** 32));
    return this;
  }

  text(text: string): this {
    this.#at += this.#bytes.write(text, this.#at, 'latin1');
    return this;
  }

  /** Passes a buffer of `length` bytes to `fill`, which returns the number of bytes that it wrote. */
  fill(length: number, fill: (buffer: Buffer) => number): this {
    this.#at += fill(this.#bytes.subarray(this.#at, this.#at + length));
    return this;
  }

  /** Appends a directory entry. Returns false if the reply would exceed `end` bytes. */
  directoryEntry(
    name: string,
    { node, position }: { readonly node: Node; readonly position: number },
    end: number,
  ): boolean {
    const length = (24 + name.length + 7) & ~7;
    if (this.length + length > end) return false;
    const start = this.#at;
    this.uint64(node.id, position)
      .uint32(name.length, (node.attributes.mode & 0o170000) >>> 12)
      .text(name);
    this.#bytes.fill(0, this.#at, start + length);
    this.#at = start + length;
    return true;
  }

  /** The bytes written so far, excluding the header. */
  get length(): number {
    return this.#at - answerHeaderBytes;
  }

  /** Appends a `fuse_entry_out`. The entry is not cached, because a power failure can change it. */
  entry(node: Node): this {
    return this.uint64(node.id, 0, 0, attributesValidS).uint32(0, 0).#stat(node);
  }

  /** Appends a `fuse_attr_out`. */
  attributes(node: Node): this {
    return this.uint64(attributesValidS).uint32(0, 0).#stat(node);
  }

  /** Appends a `fuse_attr`. */
  #stat(node: Node): this {
    const { mode, uid, gid, readMs, changedMs } = node.attributes;
    const [size, bytes] = node instanceof File ? [node.content.size, node.content.bytes] : [0, 0];
    const times = [readMs, changedMs, changedMs];
    return this.uint64(node.id, size, bytes / 512, ...times.map((ms) => Math.floor(ms / 1000))).uint32(
      ...times.map((ms) => Math.floor((ms % 1000) * 1e6)),
      mode,
      // A link count of 1 on a folder means that subfolders are not counted.
      node instanceof Folder ? 1 : node.links,
      uid,
      gid,
      'device' in node ? node.device : 0,
      4096,
      0,
    );
  }
}

/** Attributes can be cached for long, because all changes go through the kernel, which then refreshes them. */
const attributesValidS = 3600;
