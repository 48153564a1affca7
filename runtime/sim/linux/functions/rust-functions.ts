/** Assigns the function symbols of Rust to modules, and classifies their crates by the source paths in the executable. */
import { demangle } from './demangle.ts';
import type { ElfFile, ElfSymbol } from './elf-file.ts';
import type { FunctionEntry } from './function-entry.ts';

/** The crates that every toolchain links. */
const standardCrates = new Set([
  'std',
  'core',
  'alloc',
  'compiler_builtins',
  'panic_abort',
  'panic_unwind',
  'std_detect',
  'unwind',
  '__rustc',
  'test',
]);

/** The standard library's dependencies, which a program may also get from Cargo. */
const bundledCrates = new Set([
  'addr2line',
  'adler',
  'adler2',
  'getopts',
  'gimli',
  'hashbrown',
  'libc',
  'memchr',
  'miniz_oxide',
  'object',
  'rustc_demangle',
  'unicode_width',
]);

export const isRustSymbol = ({ name }: ElfSymbol): boolean => /^_R[CMXYNI]|^_ZN.*17h[\da-f]{16}E/.test(name);

/** Returns the crates whose panic messages or debug information have a path in Cargo's downloads. */
function downloadedCratesOf(elf: ElfFile): ReadonlySet<string> {
  const path = /\/(?:registry\/src\/[^/\0]+|git\/checkouts)\/([\w-]+?)-(?:\d+\.\d|[\da-f]{16}\/)/g;
  const texts = elf.sectionsNamed('.rodata', '.debug_str').map((section) => elf.bytesOf(section).toString('latin1'));
  const packages = texts.flatMap((text) => [...text.matchAll(path)].map((match) => match[1]!.replaceAll('-', '_')));
  // A package such as rust-ini names its crate without the language.
  return new Set(packages.flatMap((name) => [name, name.replace(/^rust_|_rs$/, '')]));
}

/** Removes each pair of angle brackets that `opening` matches at its start, with its contents. */
export function withoutBrackets(name: string, opening: RegExp): string {
  const start = name.search(opening);
  if (start === -1) return name;
  let end = name.indexOf('<', start) + 1;
  for (let depth = 1; depth > 0 && end < name.length; end++) {
    if (name[end] === '<') depth++;
    if (name[end] === '>' && name[end - 1] !== '-') depth--;
  }
  return withoutBrackets(name.slice(0, start) + name.slice(end), opening);
}

/** Returns the modules that may define a function. For `<Type as Trait>::method`, those are the type's and the trait's. */
function modulesOf(name: string): readonly string[] {
  const paths = withoutBrackets(name, /(?<=\w)</).matchAll(/(?<![\w:])\w+(?:::\w+)*::(?:\w+|<impl)/g);
  const modules = [...paths].map(([path]) => path.replace(/::(?:[A-Z].*|_::.*|[^:]+)$/, ''));
  return name.startsWith('<') ? modules : modules.slice(0, 1);
}

const crateOf = (module: string): string => module.split('::', 1)[0]!;

export function rustFunctionsOf(elf: ElfFile, symbols: readonly ElfSymbol[]): readonly FunctionEntry[] {
  if (symbols.length === 0) return [];
  const named = symbols.map(({ name, address }) => ({
    name: withoutBrackets(demangle(name), /::<(?!impl )/),
    address,
  }));
  const downloaded = downloadedCratesOf(elf);
  // `cargo install` also downloads the program itself.
  const mainCrate = crateOf(named.find(({ name }) => /^\w+::main$/.test(name))?.name ?? '');
  const isStandard = (crate: string): boolean =>
    standardCrates.has(crate) || (bundledCrates.has(crate) && !downloaded.has(crate));
  return named.flatMap(({ name, address }) => {
    const module = modulesOf(name).find((each) => !isStandard(crateOf(each)));
    if (module === undefined) return [];
    const isDependency = crateOf(module) !== mainCrate && downloaded.has(crateOf(module));
    return { package: module, isDependency, name: name.replace(`${module}::`, ''), address };
  });
}
