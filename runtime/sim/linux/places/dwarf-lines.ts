/** Maps addresses to source lines with the section .debug_line. See section 6.2 of DWARF 5. Versions 2 to 5 are read, in their 32-bit format. */
import { isAbsolute, join } from 'node:path';
import { firstWhere } from '../../../../checkers/binary-search.ts';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { type ElfFile, textAt } from '../functions/elf-file.ts';
import { DwarfCursor } from './dwarf-cursor.ts';
import { longFormatMark, readForm } from './dwarf-forms.ts';

export interface SourceLine {
  readonly file: string;
  readonly line: number;
}

/** The part of the section for one unit. */
export interface LineProgram {
  readonly offset: number;
  /** By the numbers that the unit uses. */
  readonly files: readonly (string | undefined)[];
}

/** The rows of contiguous code. The last address is the end of that code. */
interface Sequence {
  readonly program: LineProgram;
  readonly addresses: number[];
  readonly lines: number[];
  readonly files: (string | undefined)[];
}

interface Header extends LineProgram {
  readonly instructionBytes: number;
  readonly lineBase: number;
  readonly lineRange: number;
  /** The number of operands of each standard opcode, from 1. */
  readonly operandCounts: readonly number[];
}

/** Returns the compiler's working folder for the program at an offset. Before version 5, that is not in this section. */
type FolderOf = (programOffset: number) => string | undefined;

const opcodes = { extended: 0, copy: 1, advancePc: 2, advanceLine: 3, setFile: 4, constAddPc: 8, fixedAdvancePc: 9 };
const extendedOpcodes = { endSequence: 1, setAddress: 2 };
const contentTypes = { path: 1, folder: 2 };

/** Returns the index of the last item whose key is not above the address, or -1. */
export function lastIndexAtOrBelow(length: number, keyAt: (index: number) => number, address: number): number {
  return firstWhere(0, length, (index) => keyAt(index) > address) - 1;
}

const pathIn = (folder: string | undefined, name: string): string =>
  isAbsolute(name) || !folder ? name : join(folder, name);

export class LineTable {
  /** Sorted by address. */
  readonly #sequences: Sequence[] = [];
  readonly #stringsOf: (section: string) => Buffer;
  readonly #folderOf: FolderOf;

  /** Throws a RangeError if the section is damaged. */
  constructor(elf: ElfFile, folderOf: FolderOf = () => undefined) {
    this.#folderOf = folderOf;
    const strings = new Map<string, Buffer>();
    this.#stringsOf = (section) => getOrInsert(strings, section, () => elf.debugBytesOf(section));
    const cursor = new DwarfCursor(elf.debugBytesOf('.debug_line'));
    while (cursor.at < cursor.bytes.length) {
      const offset = cursor.at;
      const length = cursor.unsigned(4);
      if (length === longFormatMark) break;
      const end = cursor.at + length;
      if (length > 0) this.#run(this.#readHeader(cursor, offset), cursor, end);
      cursor.at = end;
    }
    this.#sequences.sort((a, b) => a.addresses[0]! - b.addresses[0]!);
  }

  lineAt(address: number): SourceLine | undefined {
    const sequence = this.#sequenceAt(address);
    if (sequence === undefined) return undefined;
    const row = lastIndexAtOrBelow(sequence.addresses.length, (index) => sequence.addresses[index]!, address);
    const [file, line] = [sequence.files[row], sequence.lines[row]!];
    return file === undefined || line === 0 ? undefined : { file, line };
  }

  get programs(): readonly LineProgram[] {
    return [...new Set(this.#sequences.map(({ program }) => program))];
  }

  programAt(address: number): LineProgram | undefined {
    return this.#sequenceAt(address)?.program;
  }

  /** Yields the start of each stretch of code that comes from a wanted file. */
  *addressesFrom(isWanted: (file: string) => boolean): Generator<number> {
    const decisions = new Map<string, boolean>();
    for (const { addresses, files } of this.#sequences)
      for (const [row, file] of files.slice(0, -1).entries())
        if (file !== undefined && getOrInsert(decisions, file, () => isWanted(file))) yield addresses[row]!;
  }

  #sequenceAt(address: number): Sequence | undefined {
    const all = this.#sequences;
    const sequence = all[lastIndexAtOrBelow(all.length, (index) => all[index]!.addresses[0]!, address)];
    return sequence !== undefined && address < sequence.addresses.at(-1)! ? sequence : undefined;
  }

  /** Leaves the cursor at the start of the unit's program. */
  #readHeader(cursor: DwarfCursor, offset: number): Header {
    const version = cursor.unsigned(2);
    if (version >= 5) cursor.skip(2);
    const programStart = cursor.unsigned(4) + cursor.at;
    const instructionBytes = cursor.unsigned(1);
    cursor.skip(version >= 4 ? 2 : 1);
    const [lineBase, lineRange, opcodeBase] = [cursor.signed(1), cursor.unsigned(1), cursor.unsigned(1)];
    const operandCounts = Array.from({ length: opcodeBase - 1 }, () => cursor.unsigned(1));
    const files = version >= 5 ? this.#readFiles(cursor) : readOldFiles(cursor, this.#folderOf(offset));
    cursor.at = programStart;
    return { offset, instructionBytes, lineBase, lineRange, operandCounts, files };
  }

  #readFiles(cursor: DwarfCursor): readonly string[] {
    const folders = this.#readEntries(cursor).map(({ path }) => path);
    return this.#readEntries(cursor).map(({ path, folder }) =>
      pathIn(folder === 0 ? folders[0] : pathIn(folders[0], folders[folder] ?? ''), path),
    );
  }

  #readEntries(cursor: DwarfCursor): readonly { readonly path: string; readonly folder: number }[] {
    const format = Array.from({ length: cursor.unsigned(1) }, () => [cursor.varying(), cursor.varying()] as const);
    return Array.from({ length: cursor.varying() }, () => {
      const values = new Map(format.map(([type, form]) => [type, this.#readValue(cursor, form)]));
      return { path: String(values.get(contentTypes.path)), folder: Number(values.get(contentTypes.folder) ?? 0) };
    });
  }

  #readValue(cursor: DwarfCursor, form: number): string | number {
    const { kind, stored } = readForm(cursor, form);
    if (kind !== 'stringOffset' && kind !== 'lineStringOffset') return stored;
    return textAt(this.#stringsOf(kind === 'stringOffset' ? '.debug_str' : '.debug_line_str'), Number(stored));
  }

  #run(program: Header, cursor: DwarfCursor, end: number): void {
    const { instructionBytes, lineBase, lineRange, operandCounts, files } = program;
    const opcodeBase = operandCounts.length + 1;
    let sequence: Sequence = { program, addresses: [], lines: [], files: [] };
    let [address, file, line] = [0, 1, 1];
    const addRow = (): void => {
      sequence.addresses.push(address);
      sequence.lines.push(line);
      sequence.files.push(files[file]);
    };
    while (cursor.at < end) {
      const opcode = cursor.unsigned(1);
      if (opcode >= opcodeBase) {
        address += instructionBytes * Math.floor((opcode - opcodeBase) / lineRange);
        line += lineBase + ((opcode - opcodeBase) % lineRange);
        addRow();
      } else if (opcode === opcodes.extended) {
        const next = cursor.varying() + cursor.at;
        const extended = cursor.unsigned(1);
        if (extended === extendedOpcodes.setAddress) address = cursor.unsigned(8);
        if (extended === extendedOpcodes.endSequence) {
          addRow();
          // The linker gives this address to code that it has discarded.
          if (sequence.addresses[0] !== 0) this.#sequences.push(sequence);
          sequence = { program, addresses: [], lines: [], files: [] };
          [address, file, line] = [0, 1, 1];
        }
        cursor.at = next;
      } else if (opcode === opcodes.copy) addRow();
      else if (opcode === opcodes.advancePc) address += instructionBytes * cursor.varying();
      else if (opcode === opcodes.advanceLine) line += cursor.signedVarying();
      else if (opcode === opcodes.setFile) file = cursor.varying();
      else if (opcode === opcodes.constAddPc) address += instructionBytes * Math.floor((255 - opcodeBase) / lineRange);
      else if (opcode === opcodes.fixedAdvancePc) address += cursor.unsigned(2);
      else for (let count = operandCounts[opcode - 1]!; count > 0; count--) cursor.varying();
    }
  }
}

/** Before version 5, both lists count from 1. */
function readOldFiles(cursor: DwarfCursor, workingFolder: string | undefined): readonly (string | undefined)[] {
  const folders = [''];
  for (let folder = cursor.text(); folder !== ''; folder = cursor.text()) folders.push(folder);
  const files: (string | undefined)[] = [undefined];
  for (let name = cursor.text(); name !== ''; name = cursor.text()) {
    files.push(pathIn(workingFolder, pathIn(folders[cursor.varying()], name)));
    cursor.varying();
    cursor.varying();
  }
  return files;
}
