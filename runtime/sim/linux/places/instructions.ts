/** Decodes the x86-64 code of a function with iced, which is loaded at its first use. */
import { createRequire } from 'node:module';
import type * as Iced from 'iced-x86';
import type { ElfFile } from '../functions/elf-file.ts';

export interface Instruction {
  readonly address: number;
  /** The address of the following instruction. */
  readonly next: number;
  readonly flow: 'call' | 'jump' | 'branch' | 'other';
  /** The destination of a direct call, jump, or branch. */
  readonly target: number | undefined;
  /** The address of the memory that it uses, if that is relative to the instruction, as for a global variable. */
  readonly operand: number | undefined;
  /** Whether it may change that memory. */
  readonly writes: boolean;
  readonly isAtomic: boolean;
}

let loaded: typeof Iced | undefined;
let infoFactory: Iced.InstructionInfoFactory | undefined;

/** Returns nothing if the range is not entirely code, because a breakpoint in data would corrupt the program. */
export function instructionsOf(elf: ElfFile, start: number, end: number): readonly Instruction[] {
  const section = elf.sectionAt(start);
  if (!section?.isCode) return [];
  loaded ??= createRequire(import.meta.url)('iced-x86') as typeof Iced;
  const code = elf.bytesOf(section).subarray(start - section.address, end - section.address);
  const decoder = new loaded.Decoder(64, code, loaded.DecoderOptions.None);
  const decoded = new loaded.Instruction();
  try {
    const instructions: Instruction[] = [];
    decoder.ip = BigInt(start);
    for (let address = start; decoder.canDecode; address = instructions.at(-1)!.next) {
      decoder.decodeOut(decoded);
      if (decoded.isInvalid) return [];
      instructions.push(describe(loaded, decoded, address));
    }
    return instructions;
  } finally {
    decoded.free();
    decoder.free();
  }
}

function writesFirstOperand({ InstructionInfoFactory, OpAccess }: typeof Iced, decoded: Iced.Instruction): boolean {
  infoFactory ??= new InstructionInfoFactory();
  const info = infoFactory.info(decoded);
  const access = info.op0Access;
  info.free();
  return [OpAccess.Write, OpAccess.CondWrite, OpAccess.ReadWrite, OpAccess.ReadCondWrite].includes(access);
}

function describe(iced: typeof Iced, decoded: Iced.Instruction, address: number): Instruction {
  const { Mnemonic, OpKind } = iced;
  const { mnemonic, op0Kind } = decoded;
  const isDirect = op0Kind === OpKind.NearBranch64;
  const isExchange = mnemonic === Mnemonic.Xchg && (op0Kind === OpKind.Memory || decoded.op1Kind === OpKind.Memory);
  const usesGlobal = decoded.isIpRelMemoryOperand && mnemonic !== Mnemonic.Lea;
  return {
    address,
    next: address + decoded.length,
    flow: mnemonic === Mnemonic.Call ? 'call' : mnemonic === Mnemonic.Jmp ? 'jump' : isDirect ? 'branch' : 'other',
    target: isDirect ? Number(decoded.nearBranchTarget) : undefined,
    operand: usesGlobal ? Number(decoded.ipRelMemoryAddress) : undefined,
    writes: usesGlobal && op0Kind === OpKind.Memory && writesFirstOperand(iced, decoded),
    isAtomic: isExchange || decoded.hasLockPrefix,
  };
}
