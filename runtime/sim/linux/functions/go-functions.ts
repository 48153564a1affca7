/** Assigns the functions of a Go executable to packages, and classifies those by the modules in its build information. */
import { getOrInsert } from '../../../../checkers/group-by.ts';
import type { ElfFile } from './elf-file.ts';
import type { FunctionEntry } from './function-entry.ts';
import { pclntabOf } from './go-pclntab.ts';

export type Origin = 'program' | 'dependency' | 'standard';

export const isGo = (elf: ElfFile): boolean =>
  elf.sectionsNamed('.go.buildinfo', '.note.go.buildid', '.gopclntab').length > 0;

const isWithin = (path: string, parent: string): boolean => `${path}/`.startsWith(`${parent}/`);

const hasDomain = (path: string): boolean => /^[^/]*\./.test(path);

/** On these hosts, a repository's name follows that of its owner. */
const sharedHosts = /^(?:github\.com|gitlab\.com|bitbucket\.org|codeberg\.org|gitee\.com|golang\.org)\//;

function repositoryOf(path: string): string {
  const length = sharedHosts.test(path) ? 3 : 2;
  return path.split('/', hasDomain(path) ? length : 1).join('/');
}

/** @param buildInfo The lines that `go version -m` prints. */
function classifierOf(buildInfo: string): (path: string) => Origin {
  const pathsOf = (line: RegExp): string[] => [...buildInfo.matchAll(line)].map((match) => match[1]!);
  const localModules = pathsOf(/^dep\t(\S+)\t(?:\(devel\)|.*\n=>\t[./])/gm);
  const own = ['main', ...pathsOf(/(?:path|\nmod)\t(\S+)/g).map(repositoryOf), ...localModules];
  const dependencies = pathsOf(/^dep\t(\S+)/gm);
  return (path) => {
    if (own.some((parent) => isWithin(path, parent))) return 'program';
    // Outside of modules, Go reserves the paths without a domain for its standard library.
    return hasDomain(path) || dependencies.some((parent) => isWithin(path, parent)) ? 'dependency' : 'standard';
  };
}

/** Returns undefined for a symbol that belongs to no package. All instances of a generic function get the same name. */
export function splitSymbol(symbol: string): readonly [path: string, name: string] | undefined {
  if (/^(?:type[:.]|go:|go\.\(|go\.(?:struct|interface) )/.test(symbol)) return undefined;
  const plain = symbol.replace(/\[.*\]/, '');
  const dot = plain.indexOf('.', plain.lastIndexOf('/'));
  return dot === -1 ? undefined : [plain.slice(0, dot).replaceAll('%2e', '.'), plain.slice(dot + 1)];
}

/** Returns a function that gives the origin of a package of the executable. */
export function packageOriginsOf(elf: ElfFile): (path: string) => Origin {
  const [buildInfo] = elf.sectionsNamed('.go.buildinfo');
  const classify = classifierOf(buildInfo === undefined ? '' : elf.bytesOf(buildInfo).toString('latin1'));
  const origins = new Map<string, Origin>();
  return (path) => getOrInsert(origins, path, () => classify(path));
}

export function goFunctionsOf(elf: ElfFile): readonly FunctionEntry[] {
  const originOf = packageOriginsOf(elf);
  const splits = new Map<string, ReturnType<typeof splitSymbol>>();
  const entries: FunctionEntry[] = [];
  for (const { name: symbol, address, isInlined } of pclntabOf(elf).symbols()) {
    const split = getOrInsert(splits, symbol, () => splitSymbol(symbol));
    if (split === undefined) continue;
    const [path, name] = split;
    const origin = originOf(path);
    if (origin !== 'standard')
      entries.push({ package: path, isDependency: origin === 'dependency', name, address, isInlined });
  }
  return entries;
}
