/** Finds the places in an executable of C, C++, or Rust. A thread there can lose its turn before any instruction. */
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { demangle } from '../functions/demangle.ts';
import type { ElfFile, ElfSymbol } from '../functions/elf-file.ts';
import { type Instruction, instructionsOf } from './instructions.ts';
import { atomicOperation, entryAt, type Operation, type PlacedInstruction, placesAround } from './operations.ts';
import { OwnCode } from './own-code.ts';
import { plainNameOf, type SymbolIndex } from './symbol-index.ts';

/** The threads of POSIX and C11, and the libraries of C++ and Rust. A name that is missing here only costs a place. */
const synchronizingFunctions =
  /^(?:pthread_(?!attr|self|\w+attr_)|sem_|mtx_|cnd_|thrd_|__atomic_|__sync_)|^(?:<?\w+::)+\w*(?:sync::(?!Arc|Weak)|atomic|thread|mutex|lock(?:_guard|_api)?::|condition_variable|semaphore|barrier|latch|promise::|channel::)|^(?:parking_lot|lock_api|crossbeam)|^std::future::/;

/** Rust unlocks a mutex when it drops the guard. */
const guardDrop = /^core::ptr::drop_in_place(?:::)?<(?:\w+::)*(\w*Guard)\b/;

/** The most bytes from the start of a stub in the procedure linkage table to the end of its jump. */
const stubBytes = 16;

/** A compiler moves the unlikely part of a function to a symbol of its own. */
const isColdPart = ({ name }: ElfSymbol): boolean => name.includes('.cold');

function operationNameOf(symbol: string): string | undefined {
  const [, guard] = guardDrop.exec(demangle(symbol)) ?? [];
  if (guard !== undefined) return `dropping a ${guard}`;
  const name = plainNameOf(symbol);
  return synchronizingFunctions.test(name) && !/Deref|::new$|::fmt$/.test(name) ? name : undefined;
}

export class NativePlaces {
  readonly #elf: ElfFile;
  readonly #index: SymbolIndex;
  readonly #relocations: ReadonlyMap<number, number | string>;
  readonly #own: OwnCode;
  /** By the address of a function, of its stub, or of a word that points to it. */
  readonly #operationNames = new Map<number, string | undefined>();

  constructor(elf: ElfFile, index: SymbolIndex) {
    this.#elf = elf;
    this.#index = index;
    this.#relocations = elf.relocations();
    this.#own = new OwnCode(elf, index);
  }

  places(): readonly PlacedInstruction[] {
    return [...this.#own.functions, ...this.#own.hosts].flatMap((symbol) => {
      const instructions = instructionsOf(this.#elf, symbol.address, symbol.address + symbol.size);
      const operations = instructions.flatMap((instruction) => this.#operationOf(symbol, instruction) ?? []);
      return [...this.#entryOf(symbol, instructions), ...placesAround(operations, instructions)];
    });
  }

  /** In a library's function, the entry is the first of the program's own instructions. */
  #entryOf(symbol: ElfSymbol, instructions: readonly Instruction[]): readonly PlacedInstruction[] {
    if (isColdPart(symbol)) return [];
    if (this.#own.functions.has(symbol))
      return [entryAt(symbol.address, this.#index.outerFrameAt(symbol, symbol.address))];
    for (const { address } of instructions) {
      const frame = this.#own.framesAt(symbol, address).at(-1);
      if (frame !== undefined) return [entryAt(address, frame)];
    }
    return [];
  }

  #operationOf(symbol: ElfSymbol, instruction: Instruction): Operation | undefined {
    const { address, flow, target, operand, writes, isAtomic } = instruction;
    const operation = (name: string, synchronizes: boolean): Operation | undefined => {
      const [frame] = this.#own.framesAt(symbol, address);
      return frame && { instruction, frame, name, synchronizes };
    };
    if (isAtomic) return operation(atomicOperation, true);
    const used = flow === 'branch' ? undefined : (target ?? operand);
    if (used === undefined || this.#index.symbolAt(used) === symbol) return undefined;
    const name = getOrInsert(this.#operationNames, used, () => this.#operationNameAt(used));
    // Unoptimized code may load a function's address just before it calls it.
    if (name !== undefined) return operation(name, flow === 'call');
    const variable = operand === undefined ? undefined : this.#variableAt(operand);
    return variable && operation(`${writes ? 'a write to' : 'a read of'} ${this.#index.nameOf(variable)}`, false);
  }

  #operationNameAt(address: number): string | undefined {
    const relocated = this.#relocations.get(address);
    if (typeof relocated === 'string') return operationNameOf(relocated);
    const symbol = this.#index.symbolAt(relocated ?? address);
    if (symbol !== undefined) {
      const isOfLibrary = symbol.isFunction && !this.#own.functions.has(symbol) && !isColdPart(symbol);
      return isOfLibrary ? operationNameOf(symbol.name) : undefined;
    }
    if (!this.#elf.sectionAt(address)?.name.startsWith('.plt')) return undefined;
    const jump = instructionsOf(this.#elf, address, address + stubBytes).find(({ flow }) => flow === 'jump');
    const imported = this.#relocations.get(jump?.operand ?? -1);
    return typeof imported === 'string' ? operationNameOf(imported) : undefined;
  }

  /** Returns a global variable that the program can change, and that is not one of a shared library, such as `stderr`. */
  #variableAt(address: number): ElfSymbol | undefined {
    const symbol = this.#index.symbolAt(address);
    if (!symbol?.isVariable || this.#relocations.has(symbol.address) || symbol.name.includes('@')) return undefined;
    const isWritable = this.#elf.sections.some(
      ({ name, isWritable, address: start, size }) =>
        isWritable && !name.includes('.rel.ro') && address >= start && address < start + size,
    );
    return isWritable ? symbol : undefined;
  }
}
