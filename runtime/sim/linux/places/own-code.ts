/** Separates the code of a program in C, C++, or Rust from that of its libraries, even if the compiler has inlined one into the other. */
import type { SourceFrame } from '../../../../harness/recording/code-places.ts';
import type { ElfFile, ElfSymbol } from '../functions/elf-file.ts';
import { functionEntriesOf } from '../functions/function-table.ts';
import { isInstalledSource, type SymbolIndex } from './symbol-index.ts';

export class OwnCode {
  /** The program's own functions. If any has its source, those without come from a static library, such as that of the tests. */
  readonly functions: ReadonlySet<ElfSymbol>;
  /** The functions of libraries into which the program's code was inlined, such as the one that runs a thread's lambda. */
  readonly hosts: ReadonlySet<ElfSymbol>;
  readonly #index: SymbolIndex;

  constructor(elf: ElfFile, index: SymbolIndex) {
    const starts = new Set(
      functionEntriesOf(elf).flatMap(({ address, isDependency }) => (isDependency ? [] : address)),
    );
    const all = [...starts].flatMap((address) => index.symbolAt(address) ?? []);
    const candidates = all.map((symbol) => ({ symbol, file: index.fileOf(symbol) }));
    const withSource = candidates.filter(({ file }) => file !== undefined && !isInstalledSource(file));
    const own = withSource.length > 0 ? withSource : candidates.filter(({ file }) => file === undefined);
    const ownFiles = new Set(withSource.map(({ file }) => file));
    // An optimizer may leave no function of a file.
    const isInProject = (file: string): boolean => file.startsWith(`${process.cwd()}/`) && !isInstalledSource(file);
    const withOwnLines = index.functionsWithCodeFrom((file) => ownFiles.has(file) || isInProject(file));
    this.functions = new Set(own.map(({ symbol }) => symbol));
    this.hosts = new Set([...withOwnLines].filter((symbol) => symbol.isFunction && !this.functions.has(symbol)));
    this.#index = index;
  }

  /** Returns the program's own frames at an instruction of a function, the innermost first. */
  framesAt(symbol: ElfSymbol, address: number): readonly SourceFrame[] {
    const isOwn = this.functions.has(symbol);
    const frames = isOwn || this.hosts.has(symbol) ? this.#index.projectFramesAt(symbol, address, !isOwn) : [];
    return isOwn && frames.length === 0 ? [this.#index.outerFrameAt(symbol, address)] : frames;
  }
}
