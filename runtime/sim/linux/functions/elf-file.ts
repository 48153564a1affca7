/** Reads the sections and symbols of a little-endian 64-bit ELF file. See elf(5). A damaged file causes a RangeError. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { inflateSync } from 'node:zlib';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { sha1Of } from '../../../../harness/support/hashes.ts';

interface Section {
  readonly name: string;
  readonly type: number;
  readonly isCode: boolean;
  readonly isWritable: boolean;
  readonly isCompressed: boolean;
  readonly address: number;
  readonly offset: number;
  readonly size: number;
  readonly link: number;
}

export interface ElfSymbol {
  readonly name: string;
  readonly address: number;
  readonly size: number;
  /** Whether it is a function that this file defines. */
  readonly isFunction: boolean;
  readonly isVariable: boolean;
  /** The source file, which is known only for a local symbol. */
  readonly file: string | undefined;
}

const sectionTypes = { data: 1, relocations: 4 };
const symbolTypes = { variable: 1, function: 2, file: 4 };
const entryBytes = { section: 64, symbol: 24, relocation: 24 };
const sectionFlags = { writable: 1, code: 4, compressed: 0x800 };
const compression = { headerBytes: 24, zlib: 1 };
const relativeRelocation = 8;
const x64Machine = 62;

export const wordAt = (bytes: Buffer, at: number): number =>
  bytes.readUInt32LE(at) + 2 ** 32 * bytes.readUInt32LE(at + 4);

export const textAt = (bytes: Buffer, at: number): string => bytes.toString('utf8', at, bytes.indexOf(0, at));

/** Identifies a file cheaply. Device numbers differ between machines, and the first page usually has a build ID. */
export function versionOf(fd: number): string {
  const { size, mtimeMs } = fstatSync(fd);
  const firstPage = Buffer.alloc(4096);
  readSync(fd, firstPage, 0, firstPage.length, 0);
  return `${size} ${mtimeMs} ${sha1Of(firstPage)}`;
}

/** Calls `read` with the descriptor of a file, which is open only meanwhile. */
export function withOpenFile<Result>(path: string, read: (fd: number) => Result): Result {
  const fd = openSync(path, 'r');
  try {
    return read(fd);
  } finally {
    closeSync(fd);
  }
}

export class ElfFile {
  readonly isX64: boolean;
  readonly entryPoint: number;
  readonly sections: readonly Section[];
  readonly #fd: number;
  readonly #contents = new Map<Section, Buffer>();

  /** The descriptor must stay open, because sections are read on demand. */
  constructor(fd: number) {
    this.#fd = fd;
    const header = this.#read(0, 64);
    this.isX64 = header.readUInt16LE(18) === x64Machine;
    this.entryPoint = wordAt(header, 24);
    this.sections = this.isX64 ? this.#readSections(header) : [];
  }

  sectionsNamed(...names: readonly string[]): readonly Section[] {
    return names.flatMap((name) => this.sections.filter((section) => section.name === name));
  }

  sectionAt(address: number): Section | undefined {
    return this.sections.find(
      ({ type, address: start, size }) =>
        type === sectionTypes.data && start > 0 && address >= start && address < start + size,
    );
  }

  bytesOf(section: Section): Buffer {
    return getOrInsert(this.#contents, section, () => this.#read(section.offset, section.size));
  }

  /** Returns the contents of a section of debug information, or nothing if it is absent or has an unknown compression. */
  debugBytesOf(name: string): Buffer {
    const [section] = this.sectionsNamed(name);
    const bytes = section === undefined ? Buffer.alloc(0) : this.bytesOf(section);
    if (!section?.isCompressed) return bytes;
    const isKnown = bytes.readUInt32LE(0) === compression.zlib;
    return isKnown ? inflateSync(bytes.subarray(compression.headerBytes)) : Buffer.alloc(0);
  }

  /** Returns the address of the byte at an offset in the file, if that is in a section of code. */
  addressOfOffset(fileOffset: number): number | undefined {
    const section = this.sections.find(
      ({ isCode, offset, size }) => isCode && fileOffset >= offset && fileOffset < offset + size,
    );
    return section && section.address + fileOffset - section.offset;
  }

  /** Returns what the dynamic linker stores in each word that it fills: an address in this file, or the name of a symbol. */
  relocations(): ReadonlyMap<number, number | string> {
    const imports = this.symbols('.dynsym');
    const targets = new Map<number, number | string>();
    for (const table of this.sections.filter(({ type }) => type === sectionTypes.relocations)) {
      const entries = this.bytesOf(table);
      for (let at = 0; at < entries.length; at += entryBytes.relocation) {
        const isRelative = entries.readUInt32LE(at + 8) === relativeRelocation;
        const target = isRelative ? wordAt(entries, at + 16) : imports[entries.readUInt32LE(at + 12)]?.name;
        if (target) targets.set(wordAt(entries, at), target);
      }
    }
    return targets;
  }

  /** Like `bytesOf`, with the pointers that a position-independent executable would have at address 0. */
  relocatedBytesOf(section: Section): Buffer {
    const bytes = this.#read(section.offset, section.size);
    for (const table of this.sections.filter(({ type }) => type === sectionTypes.relocations)) {
      const entries = this.bytesOf(table);
      for (let at = 0; at < entries.length; at += entryBytes.relocation) {
        const target = wordAt(entries, at) - section.address;
        if (target >= 0 && target < bytes.length && entries.readUInt32LE(at + 8) === relativeRelocation)
          entries.copy(bytes, target, at + 16, at + 24);
      }
    }
    return bytes;
  }

  /** Whether the file defines or imports a symbol. */
  mentions(symbol: string): boolean {
    return this.sectionsNamed('.dynstr', '.strtab').some((names) => this.bytesOf(names).includes(`\0${symbol}\0`));
  }

  /** Returns nothing if the file is stripped. */
  symbols(tableName: '.symtab' | '.dynsym' = '.symtab'): readonly ElfSymbol[] {
    const [table] = this.sectionsNamed(tableName);
    if (table === undefined) return [];
    const entries = this.bytesOf(table);
    const names = this.bytesOf(this.sections[table.link]!);
    const symbols: ElfSymbol[] = [];
    let file: string | undefined;
    for (let at = 0; at < entries.length; at += entryBytes.symbol) {
      const name = textAt(names, entries.readUInt32LE(at));
      const type = entries[at + 4]! & 15;
      const isLocal = entries[at + 4]! >> 4 === 0;
      const size = wordAt(entries, at + 16);
      const isDefined = entries.readUInt16LE(at + 6) !== 0 && size > 0;
      if (type === symbolTypes.file) file = name || undefined;
      symbols.push({
        name,
        address: wordAt(entries, at + 8),
        size,
        isFunction: type === symbolTypes.function && isDefined,
        isVariable: type === symbolTypes.variable && isDefined,
        file: isLocal ? file : undefined,
      });
    }
    return symbols;
  }

  #readSections(header: Buffer): readonly Section[] {
    const count = header.readUInt16LE(60);
    if (count === 0) return [];
    const table = this.#read(wordAt(header, 40), count * entryBytes.section);
    const entries = Array.from({ length: count }, (_, index) => table.subarray(index * entryBytes.section));
    const ofNames = table.subarray(header.readUInt16LE(62) * entryBytes.section);
    const names = this.#read(wordAt(ofNames, 24), wordAt(ofNames, 32));
    return entries.map((entry) => ({
      name: textAt(names, entry.readUInt32LE(0)),
      type: entry.readUInt32LE(4),
      isCode: (entry.readUInt32LE(8) & sectionFlags.code) !== 0,
      isWritable: (entry.readUInt32LE(8) & sectionFlags.writable) !== 0,
      isCompressed: (entry.readUInt32LE(8) & sectionFlags.compressed) !== 0,
      address: wordAt(entry, 16),
      offset: wordAt(entry, 24),
      size: wordAt(entry, 32),
      link: entry.readUInt32LE(40),
    }));
  }

  #read(offset: number, length: number): Buffer {
    if (offset + length > fstatSync(this.#fd).size) throw new RangeError('a section ends after the file');
    const bytes = Buffer.alloc(length);
    readSync(this.#fd, bytes, 0, length, offset);
    return bytes;
  }
}
