/**
 * Reads the table with which Go's runtime prints stack traces, and which even a stripped executable has. The layouts are those of
 * `pcHeader`, `moduledata`, `_func`, and `inlinedCall` in Go's package runtime.
 */
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { type ElfFile, textAt, wordAt } from './elf-file.ts';
import { NoFunctionTable } from './function-entry.ts';

interface GoSymbol {
  readonly name: string;
  readonly address: number;
  readonly isInlined: boolean;
}

export interface GoFunction {
  readonly name: string;
  readonly start: number;
  readonly end: number;
  /** False for a generated wrapper, and for a special function of the runtime. */
  readonly isNormal: boolean;
  /** The offset of its `_func`. */
  readonly record: number;
}

export interface GoFrame {
  readonly name: string;
  readonly file: string;
  readonly line: number;
}

/** The sizes and offsets that differ between versions: first for Go 1.20 and later, and then for 1.18 and 1.19. */
const layouts = [
  { magic: 'f1ffffff00000108', funcBytes: 44, gofunc: 320, call: { bytes: 16, funcId: 0, name: 4, parentPc: 8 } },
  { magic: 'f0ffffff00000108', funcBytes: 40, gofunc: 304, call: { bytes: 20, funcId: 2, name: 12, parentPc: 16 } },
] as const;

const headerFields = { count: 8, names: 32, units: 40, files: 48, pcTables: 56, functions: 64 };
const moduleFields = { maxPc: 168, text: 176 };
const funcFields = { name: 4, frameSizes: 16, files: 20, lines: 24, pcDataCount: 28, unit: 32 };
const pcDataIndexes = { unsafePoints: 0, inlineTree: 2 };
const funcDataIndexes = { localPointers: 1, inlineTree: 3 };

/** Stands in place of an offset. */
const absent = 0xffffffff;

/** The value at every address of a table that a function lacks. It also marks a safe point, and code that is not inlined. */
const defaultValue = -1;

/** Generated wrappers and special functions of the runtime have other ids. */
const normalFuncId = 0;

const assemblyFlag = 4;

const unknownFormat = (): Error =>
  new NoFunctionTable('built by a Go before 1.18, or with an unknown table of functions');

/** Throws a NoFunctionTable. */
export function pclntabOf(elf: ElfFile): Pclntab {
  for (const section of elf.sectionsNamed('.gopclntab', '.data.rel.ro.gopclntab', '.data.rel.ro')) {
    const bytes = elf.bytesOf(section);
    for (const layout of layouts) {
      const at = bytes.indexOf(layout.magic, 0, 'hex');
      const module =
        at === -1 ? undefined : moduleOf(elf, section.address + at, wordAt(bytes, at + headerFields.names));
      if (module !== undefined) return new Pclntab(elf, bytes.subarray(at), module, layout);
    }
  }
  throw unknownFormat();
}

/** Finds the `moduledata`, which starts with pointers to the table and to its names. */
function moduleOf(elf: ElfFile, tableAddress: number, namesOffset: number): Buffer | undefined {
  const pointers = Buffer.from(BigUint64Array.from([tableAddress, tableAddress + namesOffset], BigInt).buffer);
  for (const section of elf.sectionsNamed('.go.module', '.noptrdata')) {
    const bytes = elf.relocatedBytesOf(section);
    const at = bytes.indexOf(pointers);
    if (at !== -1) return bytes.subarray(at);
  }
  return undefined;
}

/** A breakpoint at a wrong address would corrupt the program, so any inconsistency rejects the whole table. */
export class Pclntab {
  readonly #layout: (typeof layouts)[number];
  readonly #count: number;
  readonly #textStart: number;
  readonly #names: Buffer;
  readonly #units: Buffer;
  readonly #files: Buffer;
  readonly #pcTables: Buffer;
  readonly #functions: Buffer;
  readonly #funcData: Buffer;
  readonly #decodedNames = new Map<number, string>();

  constructor(elf: ElfFile, table: Buffer, module: Buffer, layout: (typeof layouts)[number]) {
    this.#layout = layout;
    this.#count = wordAt(table, headerFields.count);
    this.#textStart = wordAt(module, moduleFields.text);
    this.#names = table.subarray(wordAt(table, headerFields.names));
    this.#units = table.subarray(wordAt(table, headerFields.units));
    this.#files = table.subarray(wordAt(table, headerFields.files));
    this.#pcTables = table.subarray(wordAt(table, headerFields.pcTables));
    this.#functions = table.subarray(wordAt(table, headerFields.functions));
    const gofunc = wordAt(module, layout.gofunc);
    const section = elf.sectionAt(gofunc);
    if (section === undefined || this.#addressOf(this.#count) !== wordAt(module, moduleFields.maxPc))
      throw unknownFormat();
    this.#funcData = elf.bytesOf(section).subarray(gofunc - section.address);
  }

  functions(): readonly GoFunction[] {
    return Array.from({ length: this.#count }, (_, index) => {
      const record = this.#functions.readUInt32LE(8 * index + 4);
      return {
        name: this.#nameAt(this.#functions.readUInt32LE(record + funcFields.name)),
        start: this.#addressOf(index),
        end: this.#addressOf(index + 1),
        isNormal: this.#functions[record + this.#layout.funcBytes - 4] === normalFuncId,
        record,
      };
    });
  }

  /** Lists the normal functions and their inlined calls. */
  symbols(): readonly GoSymbol[] {
    return this.functions().flatMap((func) => [
      ...(func.isNormal ? [{ name: func.name, address: func.start, isInlined: false }] : []),
      ...this.#inlinedCalls(func),
    ]);
  }

  /** Returns the function at an address and those into which it is inlined, the innermost first. */
  framesAt(func: GoFunction, address: number): readonly GoFrame[] {
    const file = this.#fileAt(func, address);
    const line = this.#valueAt(func, this.#field(func, 'lines'), address);
    const tree = this.#funcDataOf(func, 'inlineTree');
    const index = this.#valueAt(func, this.#pcDataOf(func, 'inlineTree'), address);
    if (tree === undefined || index === defaultValue) return [{ name: func.name, file, line }];
    const { name, address: parent } = this.#inlinedCall(func, tree + this.#layout.call.bytes * index);
    return [{ name, file, line }, ...this.framesAt(func, parent)];
  }

  /** Whether the compiler allows the runtime to preempt a goroutine before an instruction. See `isAsyncSafePoint`. */
  isSafePoint(func: GoFunction, address: number): boolean {
    const flags = this.#functions[func.record + this.#layout.funcBytes - 3]!;
    if ((flags & assemblyFlag) !== 0 || this.#funcDataOf(func, 'localPointers') === undefined) return false;
    return this.#valueAt(func, this.#pcDataOf(func, 'unsafePoints'), address) === defaultValue;
  }

  /** Returns the distance from the stack pointer to the return address. */
  frameBytesAt(func: GoFunction, address: number): number {
    return this.#valueAt(func, this.#field(func, 'frameSizes'), address);
  }

  /** A function that the linker has generated has no file. */
  #fileAt(func: GoFunction, address: number): string {
    const [unit, index] = [this.#field(func, 'unit'), this.#valueAt(func, this.#field(func, 'files'), address)];
    const offset = unit === absent || index === defaultValue ? absent : this.#units.readUInt32LE(4 * (unit + index));
    return offset === absent ? '' : textAt(this.#files, offset);
  }

  #inlinedCalls(func: GoFunction): readonly GoSymbol[] {
    const { call } = this.#layout;
    const indexes = this.#pcDataOf(func, 'inlineTree');
    const tree = this.#funcDataOf(func, 'inlineTree');
    if (indexes === 0 || tree === undefined) return [];
    let highest = defaultValue;
    visitRows(this.#pcTables, indexes, (value) => {
      highest = Math.max(highest, value);
      return true;
    });
    const calls: GoSymbol[] = [];
    for (let at = tree + call.bytes * highest; at >= tree; at -= call.bytes) {
      const symbol = this.#inlinedCall(func, at);
      if (this.#funcData[at + call.funcId] === normalFuncId) calls.push(symbol);
    }
    return calls;
  }

  #inlinedCall({ start, end }: GoFunction, at: number): GoSymbol {
    const { call } = this.#layout;
    const address = start + this.#funcData.readUInt32LE(at + call.parentPc);
    if (address >= end) throw unknownFormat();
    return { name: this.#nameAt(this.#funcData.readUInt32LE(at + call.name)), address, isInlined: true };
  }

  #field({ record }: GoFunction, name: keyof typeof funcFields): number {
    return this.#functions.readUInt32LE(record + funcFields[name]);
  }

  /** Returns 0 if the function lacks the table. */
  #pcDataOf(func: GoFunction, name: keyof typeof pcDataIndexes): number {
    const index = pcDataIndexes[name];
    if (index >= this.#field(func, 'pcDataCount')) return 0;
    return this.#functions.readUInt32LE(func.record + this.#layout.funcBytes + 4 * index);
  }

  #funcDataOf(func: GoFunction, name: keyof typeof funcDataIndexes): number | undefined {
    const end = func.record + this.#layout.funcBytes;
    const index = funcDataIndexes[name];
    if (index >= this.#functions.readUInt8(end - 1)) return undefined;
    const offset = this.#functions.readUInt32LE(end + 4 * (this.#field(func, 'pcDataCount') + index));
    return offset === absent ? undefined : offset;
  }

  #valueAt({ start }: GoFunction, table: number, address: number): number {
    let found = defaultValue;
    let end = start;
    if (table === 0) return found;
    visitRows(this.#pcTables, table, (value, length) => {
      end += length;
      if (address < end) found = value;
      return address >= end;
    });
    return found;
  }

  #addressOf(index: number): number {
    return this.#textStart + this.#functions.readUInt32LE(8 * index);
  }

  #nameAt(offset: number): string {
    if (offset > 0 && this.#names[offset - 1] !== 0) throw unknownFormat();
    return getOrInsert(this.#decodedNames, offset, () => textAt(this.#names, offset));
  }
}

/**
 * Decodes a table of values by address, until `visit` returns false. Each row has a zigzag varint with the value's change, and a varint
 * with the number of bytes for which the value holds.
 */
function visitRows(bytes: Buffer, start: number, visit: (value: number, length: number) => boolean): void {
  let at = start;
  const readVarint = (): number => {
    const byte = bytes.readUInt8(at++);
    return byte < 128 ? byte : byte - 128 + 128 * readVarint();
  };
  let value = defaultValue;
  do {
    const change = readVarint();
    value += change % 2 === 0 ? change / 2 : -(change + 1) / 2;
  } while (visit(value, readVarint()) && bytes[at] !== 0);
}
