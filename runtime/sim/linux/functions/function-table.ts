/** Lists the functions of an executable, without those of its language's runtime and standard library. */
import { getOrInsert } from '../../../../checkers/group-by.ts';
import type { PackageFunctions } from '../../../../harness/results/function-coverage.ts';
import type { Breakpoint } from '../breakpoint-link.ts';
import { cFunctionsOf } from './c-functions.ts';
import type { ElfFile, ElfSymbol } from './elf-file.ts';
import { type FunctionEntry, NoFunctionTable } from './function-entry.ts';
import { goFunctionsOf, isGo } from './go-functions.ts';
import { isRustSymbol, rustFunctionsOf } from './rust-functions.ts';

export interface FunctionStart extends Breakpoint {
  /** The indexes of the functions that start here, counted through all packages. */
  readonly functions: number[];
}

export interface FunctionTable {
  readonly packages: readonly PackageFunctions[];
  readonly functionCount: number;
  /** Sorted by offset. */
  readonly starts: readonly FunctionStart[];
}

/** A function of each interpreter's own API, which its executable defines or imports. */
const interpreters = {
  JLI_Launch: 'the JVM',
  Py_BytesMain: 'Python',
  Py_Main: 'Python',
  napi_create_function: 'a JavaScript engine',
  _ZN4node5StartEiPPc: 'a JavaScript engine',
  ruby_run_node: 'Ruby',
  perl_run: 'Perl',
  php_execute_script: 'PHP',
  enif_alloc: 'Erlang',
};

/** Throws a NoFunctionTable if it is evident that the executable has none. This reads little of the file. */
export function checkHasFunctions(elf: ElfFile): void {
  if (!elf.isX64) throw new NoFunctionTable('only x86-64 is supported');
  if (isGo(elf)) return;
  for (const [symbol, name] of Object.entries(interpreters))
    if (elf.mentions(symbol)) throw new NoFunctionTable(`the code that ${name} runs is not in the executable`);
  if (elf.sectionsNamed('.symtab').length === 0) throw new NoFunctionTable('stripped of symbols');
  if (elf.mentions('BORINGSSL_bcm_text_hash'))
    throw new NoFunctionTable('breakpoints would fail the FIPS integrity test');
}

export function functionEntriesOf(elf: ElfFile): readonly FunctionEntry[] {
  if (isGo(elf)) return goFunctionsOf(elf);
  const symbols = elf.symbols().filter(({ isFunction }) => isFunction);
  const ofRust = rustFunctionsOf(elf, symbols.filter(isRustSymbol));
  const isRustProgram = ofRust.some(({ name }) => name === 'main');
  // The compiler generates `main`, and the unmangled symbols in the standard library's code generation units.
  const isRustRuntime = ({ name, file }: ElfSymbol): boolean =>
    name === 'main' || /^_*(?:rust_|rdl_)/.test(name) || /-cgu\.\d/.test(file ?? '');
  const others = symbols.filter((symbol) => !isRustSymbol(symbol) && !(isRustProgram && isRustRuntime(symbol)));
  return [...ofRust, ...cFunctionsOf(others, isRustProgram)];
}

/** Returns undefined outside the code, at a trap, and at a system call, which the supervisor may execute again. */
export function replaceableByteAt(elf: ElfFile, address: number): number | undefined {
  const section = elf.sectionAt(address);
  if (!section?.isCode) return undefined;
  const code = elf.bytesOf(section);
  const at = address - section.address;
  return code[at] === 0xcc || (code[at] === 0x0f && code[at + 1] === 0x05) ? undefined : code[at];
}

/** Throws a NoFunctionTable, or a RangeError if the file is damaged. */
export function functionTableOf(elf: ElfFile): FunctionTable {
  const starts = new Map<number, FunctionStart>();
  const packages = new Map<string, { isDependency: boolean; startsByName: Map<string, FunctionStart[]> }>();
  for (const { package: path, isDependency, name, address } of functionEntriesOf(elf)) {
    const originalByte = replaceableByteAt(elf, address);
    if (originalByte === undefined) continue;
    const offset = address - elf.entryPoint;
    const { startsByName } = getOrInsert(packages, path, () => ({ isDependency, startsByName: new Map() }));
    const start = getOrInsert(starts, offset, () => ({ offset, originalByte, functions: [] }));
    getOrInsert(startsByName, name, (): FunctionStart[] => []).push(start);
  }
  if (starts.size === 0) throw new NoFunctionTable('no symbols outside the standard library');
  const functions = [...packages.values()].flatMap(({ startsByName }) => [...startsByName.values()]);
  for (const [index, ofFunction] of functions.entries()) for (const start of ofFunction) start.functions.push(index);
  return {
    packages: [...packages].map(([name, { isDependency, startsByName }]) => ({
      name,
      isDependency,
      functions: [...startsByName.keys()],
    })),
    functionCount: functions.length,
    starts: [...starts.values()].sort((a, b) => a.offset - b.offset),
  };
}
