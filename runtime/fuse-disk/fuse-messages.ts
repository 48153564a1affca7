/**
 * The messages by which the kernel asks a file system in user space: see linux/fuse.h, version 7.31. Numbers have this
 * machine's order, which is little-endian wherever Node runs on Linux but for s390x.
 */
import { File, Folder, type Node } from './disk.ts';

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

/** The largest write that is one message. */
export const writeBytesMax = 256 << 10;
/** The kernel wants room for a whole message. */
export const requestBytesMax = writeBytesMax + 4096;

const requestHeaderBytes = 40;
const answerHeaderBytes = 16;

/** A number of 64 bits, exact up to 2^53. */
const uint64At = (bytes: Buffer, at: number): number => bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32;

/** What the kernel asks, in the buffer that it was read to. */
export class Request {
  readonly #bytes: Buffer;
  #at = requestHeaderBytes;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get opcode(): number {
    return this.#bytes.readUInt32LE(4);
  }

  /** Which the answer repeats. */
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

  // The fields that follow, one after the other.

  uint32(): number {
    this.#at += 4;
    return this.#bytes.readUInt32LE(this.#at - 4);
  }

  uint64(): number {
    this.#at += 8;
    return uint64At(this.#bytes, this.#at - 8);
  }

  /** Each byte is a character: names need not be UTF-8. */
  name(): string {
    const end = this.#bytes.indexOf(0, this.#at);
    const name = this.#bytes.toString('latin1', this.#at, end);
    this.#at = end + 1;
    return name;
  }

  /** So many bytes of data. */
  rest(length: number): Buffer {
    return this.#bytes.subarray(this.#at, this.#at + length);
  }
}

/** What is answered: a buffer that is used again and again. */
export class Answer {
  readonly #bytes = Buffer.alloc(answerHeaderBytes + requestBytesMax);
  #at = answerHeaderBytes;

  /** As it is to be written; valid until the next `begin`. */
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

  /** Room for `length` bytes, of which `fill` gives how many it has filled. */
  fill(length: number, fill: (room: Buffer) => number): this {
    this.#at += fill(this.#bytes.subarray(this.#at, this.#at + length));
    return this;
  }

  /** One name in a list; false where there is no room for it in a list that is to end at `end`. */
  listed(name: string, { node, position }: { readonly node: Node; readonly position: number }, end: number): boolean {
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

  /** So far, without the header. */
  get length(): number {
    return this.#at - answerHeaderBytes;
  }

  /** `fuse_entry_out`: names are asked for each time, since a power failure changes what they mean. */
  entry(node: Node): this {
    return this.uint64(node.id, 0, 0, attributesValidS).uint32(0, 0).#stat(node);
  }

  /** `fuse_attr_out` */
  attributes(node: Node): this {
    return this.uint64(attributesValidS).uint32(0, 0).#stat(node);
  }

  /** `fuse_attr` */
  #stat(node: Node): this {
    const { mode, uid, gid, readMs, changedMs } = node.attributes;
    const [size, bytes] = node instanceof File ? [node.content.size, node.content.bytes] : [0, 0];
    const times = [readMs, changedMs, changedMs];
    return this.uint64(node.id, size, bytes / 512, ...times.map((ms) => Math.floor(ms / 1000))).uint32(
      ...times.map((ms) => Math.floor((ms % 1000) * 1e6)),
      mode,
      // Of a folder 1 says that its folders are not counted.
      node instanceof Folder ? 1 : node.links,
      uid,
      gid,
      'device' in node ? node.device : 0,
      4096,
      0,
    );
  }
}

/** Nobody but the kernel changes them, which then asks again. */
const attributesValidS = 3600;
