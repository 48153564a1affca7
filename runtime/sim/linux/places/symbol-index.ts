/** Names the addresses of a program in C, C++, or Rust, or of a shared library. */
import { getOrInsert } from '../../../../checkers/group-by.ts';
import type { SourceFrame } from '../../../../harness/recording/code-places.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { truncate } from '../../../../history/display.ts';
import { demangle } from '../functions/demangle.ts';
import type { ElfFile, ElfSymbol } from '../functions/elf-file.ts';
import { withoutBrackets } from '../functions/rust-functions.ts';
import { InlineTable } from './dwarf-inlines.ts';
import { LineTable, lastIndexAtOrBelow, type SourceLine } from './dwarf-lines.ts';
import { shownPathOf } from './operations.ts';

const nameLengthMax = 160;

/** The folders in which compilers and package managers keep other people's source. */
const installedSource =
  /^\/(?:usr\/(?:include|lib|local\/include|src\/g)|rustc\/|rust\/deps\/)|\/\.(?:cargo|rustup)\/|\/_deps\//;

export const isInstalledSource = (file: string): boolean => installedSource.test(file);

/** A parameter that is a function has parentheses of its own. */
function withoutParameters(name: string): string {
  const shorter = name.replace(/(?<!\boperator)\((?!anonymous)(?:[^()]|\(anonymous namespace\))*\)(?: const)?/g, '');
  return shorter === name ? name : withoutParameters(shorter);
}

/** Returns a function's name without its parameters, its generic arguments, and the suffix of an optimizer's copy. */
export function plainNameOf(symbol: string): string {
  const whole = demangle(symbol.replace(/(?<=^[^.]+)\.(?:cold|part|isra|constprop|llvm).*|@.*/, ''));
  const name = withoutBrackets(whole, /(?<=\w)(?<!operator)(?:::)?<(?!impl )/);
  return truncate(withoutParameters(name).replace(/^void /, ''), nameLengthMax);
}

/** A function that an instruction belongs to. */
interface Level {
  readonly symbol: string;
  readonly source: SourceLine | undefined;
}

export class SymbolIndex {
  /** The functions and variables, sorted by address. */
  readonly symbols: readonly ElfSymbol[];
  readonly #lines: LineTable | undefined;
  readonly #inlines: InlineTable | undefined;
  readonly #names = new Map<string, string>();

  constructor(elf: ElfFile) {
    const all = elf.sectionsNamed('.symtab').length > 0 ? elf.symbols() : elf.symbols('.dynsym');
    // A public name is preferred to its internal aliases.
    const rankOf = ({ name }: ElfSymbol): number => (name.startsWith('__') ? 0 : 1);
    this.symbols = all
      .filter(({ isFunction, isVariable }) => isFunction || isVariable)
      .sort((a, b) => a.address - b.address || rankOf(a) - rankOf(b));
    this.#inlines = orUndefined(() => new InlineTable(elf), RangeError);
    this.#lines = orUndefined(() => new LineTable(elf, (offset) => this.#inlines?.folderOf(offset)), RangeError);
  }

  symbolAt(address: number): ElfSymbol | undefined {
    const { symbols } = this;
    const symbol = symbols[lastIndexAtOrBelow(symbols.length, (index) => symbols[index]!.address, address)];
    return symbol !== undefined && address < symbol.address + symbol.size ? symbol : undefined;
  }

  nameOf({ name }: Pick<ElfSymbol, 'name'>): string {
    return getOrInsert(this.#names, name, () => plainNameOf(name));
  }

  /** Returns the file that defines a function. Its first instruction may come from another. */
  fileOf(symbol: ElfSymbol): string | undefined {
    return this.#levelsAt(symbol, symbol.address).at(-1)!.source?.file;
  }

  /** Returns the functions that have any code from a wanted file. Code that consists only of inlined calls has no lines of its own. */
  functionsWithCodeFrom(isWanted: (file: string) => boolean): ReadonlySet<ElfSymbol> {
    const ofCalls = this.#lines?.programs.flatMap(
      (program) => this.#inlines?.addressesOfCallsIn(program, isWanted) ?? [],
    );
    const addresses = [...(this.#lines?.addressesFrom(isWanted) ?? []), ...(ofCalls ?? [])];
    return new Set(addresses.flatMap((address) => this.symbolAt(address) ?? []));
  }

  /** Returns the frame of the function itself, without those that were inlined into it. */
  outerFrameAt(symbol: ElfSymbol, address: number): SourceFrame {
    return this.#frameOf(this.#levelsAt(symbol, address).at(-1)!);
  }

  /** Returns the frames of an instruction that are not in installed source, the innermost first. */
  projectFramesAt(symbol: ElfSymbol, address: number, areOnlyInlined: boolean): readonly SourceFrame[] {
    const levels = this.#levelsAt(symbol, address).slice(0, areOnlyInlined ? -1 : undefined);
    return levels.flatMap((level) =>
      level.source && !isInstalledSource(level.source.file) ? this.#frameOf(level) : [],
    );
  }

  /** Each inlined function is at the line of the call to the previous one. */
  #levelsAt({ name }: ElfSymbol, address: number): readonly Level[] {
    const program = this.#lines?.programAt(address);
    const calls = (program && this.#inlines?.callsAt(address, program)) ?? [];
    const sources = [this.#lines?.lineAt(address), ...calls.map(({ source }) => source)];
    return sources.map((source, index) => ({ symbol: calls[index]?.callee ?? name, source }));
  }

  #frameOf({ symbol, source }: Level): SourceFrame {
    const name = this.nameOf({ name: symbol });
    return { function: name, ...(source && { file: shownPathOf(source.file), line: source.line }) };
  }
}
