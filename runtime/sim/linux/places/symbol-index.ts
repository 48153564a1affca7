/** Names the addresses of a program in C, C++, or Rust, or of a shared library. */
import { getOrInsert } from '../../../../checkers/group-by.ts';
import type { SourceFrame } from '../../../../harness/recording/code-places.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { truncate } from '../../../../history/display.ts';
import { demangle } from '../functions/demangle.ts';
import type { ElfFile, ElfSymbol } from '../functions/elf-file.ts';
import { withoutBrackets } from '../functions/rust-functions.ts';
import { LineTable, lastIndexAtOrBelow, type SourceLine } from './dwarf-lines.ts';
import { shownPathOf } from './operations.ts';

const nameLengthMax = 160;

/** The folders in which compilers and package managers keep other people's source. */
const installedSource =
  /^\/(?:usr\/(?:include|lib|local\/include|src\/g)|rustc\/|rust\/deps\/)|\/\.(?:cargo|rustup)\/|\/_deps\//;

export const isInstalledSource = (file: string): boolean => installedSource.test(file);

/** Returns a function's name without its parameters, its generic arguments, and the suffix of an optimizer's copy. */
export function plainNameOf(symbol: string): string {
  const whole = demangle(symbol.replace(/(?<=^[^.]+)\.(?:cold|part|isra|constprop|llvm).*|@.*/, ''));
  const name = withoutBrackets(whole, /(?<=\w)(?<!operator)(?:::)?<(?!impl )/);
  return truncate(name.replace(/\((?!anonymous)[^()]*\)(?: const)?/g, '').replace(/^void /, ''), nameLengthMax);
}

export class SymbolIndex {
  /** The functions and variables, sorted by address. */
  readonly symbols: readonly ElfSymbol[];
  readonly #lines: LineTable | undefined;
  readonly #names = new Map<ElfSymbol, string>();

  constructor(elf: ElfFile) {
    const all = elf.sectionsNamed('.symtab').length > 0 ? elf.symbols() : elf.symbols('.dynsym');
    // A public name is preferred to its internal aliases.
    const rankOf = ({ name }: ElfSymbol): number => (name.startsWith('__') ? 0 : 1);
    this.symbols = all
      .filter(({ isFunction, isVariable }) => isFunction || isVariable)
      .sort((a, b) => a.address - b.address || rankOf(a) - rankOf(b));
    this.#lines = orUndefined(() => new LineTable(elf), RangeError);
  }

  symbolAt(address: number): ElfSymbol | undefined {
    const { symbols } = this;
    const symbol = symbols[lastIndexAtOrBelow(symbols.length, (index) => symbols[index]!.address, address)];
    return symbol !== undefined && address < symbol.address + symbol.size ? symbol : undefined;
  }

  nameOf(symbol: ElfSymbol): string {
    return getOrInsert(this.#names, symbol, () => plainNameOf(symbol.name));
  }

  lineAt(address: number): SourceLine | undefined {
    return this.#lines?.lineAt(address);
  }

  frameAt(symbol: ElfSymbol, address: number): SourceFrame {
    const source = this.lineAt(address);
    return { function: this.nameOf(symbol), ...(source && { file: shownPathOf(source.file), line: source.line }) };
  }
}
