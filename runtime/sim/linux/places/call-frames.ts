/**
 * Finds a function's caller with the section .eh_frame, which even a stripped library has. See section 6.4 of DWARF 5, and chapter 10 of
 * the Linux Standard Base. Only the stack pointer and the frame pointer of x86-64 are followed, which suffices for compiled code.
 */
import type { ElfFile } from '../functions/elf-file.ts';
import { DwarfCursor } from './dwarf-cursor.ts';

export interface FrameRegisters {
  readonly instructionPointer: number;
  readonly stackPointer: number;
  readonly framePointer: number;
}

/** The rules at one address. The frame's base is a register plus an offset, and the return address is just below it. */
interface Rules {
  baseRegister: number | undefined;
  baseOffset: number;
  /** The place of the caller's frame pointer, relative to the base, if the function has saved it. */
  savedFramePointer: number | undefined;
  isOutermost: boolean;
}

/** A common information entry. */
interface Common {
  readonly codeFactor: number;
  readonly dataFactor: number;
  readonly pointerEncoding: number;
  readonly hasAugmentation: boolean;
  readonly instructions: Buffer;
}

/** A frame description entry. */
interface Description {
  readonly start: number;
  readonly end: number;
  readonly common: Common;
  readonly instructions: Buffer;
}

const registers = { framePointer: 6, stackPointer: 7, returnAddress: 16 };
const wordBytes = 8;
const relativeEncoding = 0x10;

/** The opcodes that hold an operand in their lower six bits. */
const packedOpcodes = { advance: 1, offset: 2, restore: 3 };

const opcodes = {
  nop: 0x00,
  advance1: 0x02,
  advance2: 0x03,
  advance4: 0x04,
  undefined: 0x07,
  register: 0x09,
  remember: 0x0a,
  recall: 0x0b,
  base: 0x0c,
  baseRegister: 0x0d,
  baseOffset: 0x0e,
  baseExpression: 0x0f,
  expression: 0x10,
  argumentsSize: 0x2e,
};

export class CallFrames {
  readonly #descriptions: Description[] = [];

  /** Throws a RangeError if the section is damaged. */
  constructor(elf: ElfFile) {
    const [section] = elf.sectionsNamed('.eh_frame');
    if (section === undefined) return;
    const cursor = new DwarfCursor(elf.bytesOf(section));
    const commons = new Map<number, Common>();
    while (cursor.at < section.size) {
      const start = cursor.at;
      const end = cursor.unsigned(4) + cursor.at;
      if (end === cursor.at) break;
      const commonAt = cursor.at - cursor.unsigned(4);
      const common = commons.get(commonAt);
      if (common === undefined) commons.set(start, readCommon(cursor, end));
      else this.#descriptions.push(readDescription(cursor, end, common, section.address));
      cursor.at = end;
    }
  }

  /**
   * Returns the caller's registers, or undefined if there is none or if a rule is not understood.
   *
   * @param address The frame's instruction, as an address in the file.
   * @param wordAt Reads the thread's stack.
   */
  callerOf(
    address: number,
    frame: FrameRegisters,
    wordAt: (address: number) => number | undefined,
  ): FrameRegisters | undefined {
    const description = this.#descriptions.find(({ start, end }) => address >= start && address < end);
    const rules = description && rulesAt(description, address);
    if (rules === undefined || rules.isOutermost) return undefined;
    const bases = { [registers.stackPointer]: frame.stackPointer, [registers.framePointer]: frame.framePointer };
    const base = bases[rules.baseRegister ?? -1];
    if (base === undefined) return undefined;
    const stackPointer = base + rules.baseOffset;
    const instructionPointer = wordAt(stackPointer - wordBytes);
    const { savedFramePointer } = rules;
    const framePointer =
      savedFramePointer === undefined ? frame.framePointer : wordAt(stackPointer + savedFramePointer);
    if (!instructionPointer || framePointer === undefined || stackPointer <= frame.stackPointer) return undefined;
    return { instructionPointer, stackPointer, framePointer };
  }
}

/** The lower four bits of an encoding give the size and the sign. */
function readEncoded(cursor: DwarfCursor, encoding: number): number {
  const [size, isSigned] = [encoding & 7, (encoding & 8) !== 0];
  if (size === 1) return isSigned ? cursor.signedVarying() : cursor.varying();
  const length = size === 0 ? wordBytes : 2 ** (size - 1);
  return isSigned ? cursor.signed(length) : cursor.unsigned(length);
}

function readCommon(cursor: DwarfCursor, end: number): Common {
  cursor.skip(1);
  const augmentation = cursor.text();
  const [codeFactor, dataFactor] = [cursor.varying(), cursor.signedVarying()];
  cursor.varying();
  const hasAugmentation = augmentation.startsWith('z');
  const instructionsAt = (hasAugmentation ? cursor.varying() : 0) + cursor.at;
  let pointerEncoding = 0;
  for (const letter of augmentation) {
    if (letter === 'R') pointerEncoding = cursor.unsigned(1);
    else if (letter === 'L') cursor.skip(1);
    else if (letter === 'P') readEncoded(cursor, cursor.unsigned(1));
  }
  const instructions = cursor.bytes.subarray(instructionsAt, end);
  return { codeFactor, dataFactor, pointerEncoding, hasAugmentation, instructions };
}

function readDescription(cursor: DwarfCursor, end: number, common: Common, sectionAddress: number): Description {
  const origin = (common.pointerEncoding & 0x70) === relativeEncoding ? sectionAddress + cursor.at : 0;
  const start = origin + readEncoded(cursor, common.pointerEncoding);
  const length = readEncoded(cursor, common.pointerEncoding);
  if (common.hasAugmentation) cursor.skip(cursor.varying());
  return { start, end: start + length, common, instructions: cursor.bytes.subarray(cursor.at, end) };
}

/** Returns undefined at an unknown opcode. */
function rulesAt({ start, common, instructions }: Description, address: number): Rules | undefined {
  const cursor = new DwarfCursor(Buffer.concat([common.instructions, instructions]));
  const remembered: Rules[] = [];
  let rules: Rules = { baseRegister: undefined, baseOffset: 0, savedFramePointer: undefined, isOutermost: false };
  for (let location = start; location <= address && cursor.at < cursor.bytes.length; ) {
    const opcode = cursor.unsigned(1);
    const [packed, operand] = [opcode >> 6, opcode & 63];
    if (packed === packedOpcodes.advance) location += common.codeFactor * operand;
    else if (packed !== 0) {
      const offset = packed === packedOpcodes.offset ? common.dataFactor * cursor.varying() : undefined;
      if (operand === registers.framePointer) rules.savedFramePointer = offset;
    } else if (opcode >= opcodes.advance1 && opcode <= opcodes.advance4)
      location += common.codeFactor * cursor.unsigned(2 ** (opcode - opcodes.advance1));
    else if (opcode === opcodes.remember) remembered.push({ ...rules });
    else if (opcode === opcodes.recall) rules = remembered.pop() ?? rules;
    else if (!applyRule(opcode, cursor, rules)) return undefined;
  }
  return rules;
}

/** Returns false if the opcode is unknown. */
function applyRule(opcode: number, cursor: DwarfCursor, rules: Rules): boolean {
  switch (opcode) {
    case opcodes.base:
      [rules.baseRegister, rules.baseOffset] = [cursor.varying(), cursor.varying()];
      return true;
    case opcodes.baseRegister:
      rules.baseRegister = cursor.varying();
      return true;
    case opcodes.baseOffset:
      rules.baseOffset = cursor.varying();
      return true;
    case opcodes.baseExpression:
      rules.baseRegister = undefined;
      cursor.skip(cursor.varying());
      return true;
    case opcodes.undefined:
      rules.isOutermost ||= cursor.varying() === registers.returnAddress;
      return true;
    case opcodes.register:
    case opcodes.expression: {
      const [register, operand] = [cursor.varying(), cursor.varying()];
      if (opcode === opcodes.expression) cursor.skip(operand);
      return register !== registers.framePointer && register !== registers.returnAddress;
    }
    case opcodes.argumentsSize:
      cursor.varying();
      return true;
    default:
      return opcode === opcodes.nop;
  }
}
