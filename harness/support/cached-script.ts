/**
 * Loads a bundled CommonJS script with V8's code cache, because compiling takes longer than a short command does. Node
 * 20 cannot cache ES modules. The cache is stored inside the package, so uninstalling removes it. It is optional, so
 * no error of the file system matters.
 *
 * Built-in modules come from `getBuiltinModule`, because importing one evaluates all of its lazy exports.
 */
import type { Stats } from 'node:fs';
import { orUndefined } from './or-undefined.ts';
import { writeAtomically } from './write-atomically.ts';

export interface CachedScript<Exports> {
  readonly exports: Exports;
  /** Whether V8 accepted a cache. */
  readonly isCached: boolean;
  /** Stores the code that has been compiled so far, if that is likely to help later runs. May be called often, and never throws. */
  save(): void;
}

interface CacheLocation {
  readonly folder: string;
  /** Runs with the same name share a cache. */
  readonly name: string;
}

/** The files of ftest that a script may import, by its name for them. V8 does not let a cached script use `import()` itself. */
type Imports = Readonly<Record<string, () => Promise<object>>>;

/**
 * The cache starts with the hash on the script's first line, and then the CPU seconds of the run that wrote it. Two
 * copies of the code follow, because V8 does not check the content and crashes if it is damaged. Comparing the copies
 * is faster than loading a module that computes checksums.
 */
const hashLength = 64;
const headerLength = hashLength + 8;

const isPrivate = ({ uid, mode }: Stats, owner: number): boolean => uid === owner && (mode & 0o022) === 0;

/** Creates the cache folder, unless another user such as root runs ftest. Returns whether it may be written. */
function prepareFolder(folder: string, owner: number): boolean {
  const fs = process.getBuiltinModule('node:fs');
  if (process.geteuid?.() !== owner) return false;
  fs.mkdirSync(folder, { recursive: true, mode: 0o755 });
  return isPrivate(fs.lstatSync(folder), owner);
}

/** Lets Node 22.8 or later cache ES modules in `folder`, if this user owns the package's `file`. Never throws. */
export function cacheModules(file: string, folder: string): void {
  const { enableCompileCache } = process.getBuiltinModule('node:module') as { enableCompileCache?(at: string): void };
  if (enableCompileCache === undefined) return;
  orUndefined(() => {
    const owner = process.getBuiltinModule('node:fs').statSync(file).uid;
    if (process.platform !== 'win32' && !prepareFolder(folder, owner)) return;
    // Node creates a subfolder with the permissions that the umask allows.
    const umask = process.umask(0o022);
    orUndefined(() => enableCompileCache(folder));
    process.umask(umask);
  });
}

/**
 * Evaluates `file`, which `dev/packaging/build.js` wrote. The cache in `folder` is ignored if it is missing, stale,
 * or damaged, or if anyone but the script's owner could have written it.
 */
export function loadScript<Exports>(
  file: string,
  { folder, name }: CacheLocation,
  imports: Imports = {},
): CachedScript<Exports> {
  const fs = process.getBuiltinModule('node:fs');
  const { Script } = process.getBuiltinModule('node:vm');
  const cacheFile = `${folder}/${name}-${process.version}-${process.arch}.bin`;
  const source = fs.readFileSync(file, 'latin1');
  // V8 checks its own version and flags, but only the length of the source.
  const hash = source.slice('//'.length, '//'.length + hashLength);
  const owner = fs.statSync(file).uid;
  const cache = orUndefined(() => {
    if (![folder, cacheFile].every((path) => isPrivate(fs.lstatSync(path), owner))) return undefined;
    const bytes = fs.readFileSync(cacheFile);
    const middle = Math.floor((headerLength + bytes.length) / 2);
    const cachedData = bytes.subarray(headerLength, middle);
    if (bytes.toString('latin1', 0, hashLength) !== hash) return undefined;
    if (!cachedData.equals(bytes.subarray(middle))) return undefined;
    return { cpuS: bytes.readDoubleLE(hashLength), cachedData };
  });
  // Stack traces name ES modules by their URLs too, and the simulator recognizes its own frames by that.
  const url = process.getBuiltinModule('node:url').pathToFileURL(file).href;
  const script = new Script(source, { filename: url, ...(cache && { cachedData: cache.cachedData }) });
  const isCached = cache !== undefined && script.cachedDataRejected !== true;

  let savedCpuS = isCached ? cache.cpuS : 0;
  const save = (): void => {
    const cpuS = process.cpuUsage().user / 1e6;
    // V8 compiles a function when it is first called, so a much longer run has probably compiled more.
    if (cpuS < 2 * savedCpuS) return;
    savedCpuS = cpuS;
    if (!prepareFolder(folder, owner)) return;
    const code = script.createCachedData();
    const header = Buffer.alloc(headerLength, hash, 'latin1');
    header.writeDoubleLE(cpuS, hashLength);
    // A thread that is terminated while it writes leaves its file behind.
    for (const path of fs.readdirSync(folder).map((each) => `${folder}/${each}`)) {
      if (path.startsWith(`${cacheFile}.`)) fs.rmSync(path, { force: true });
    }
    const content = Buffer.concat([header, code, code]);
    const write = (partial: string): void =>
      fs.writeFileSync(partial, content, { flag: 'wx', mode: 0o644, flush: true });
    writeAtomically(cacheFile, write, `${cacheFile}.${process.pid}`);
  };

  const module = { exports: {} as Exports };
  const importExternal = async (id: string): Promise<object> =>
    process.getBuiltinModule(id) ?? (id.startsWith('.') ? imports[id]!() : import(id));
  const require = (id: string): object =>
    id.startsWith('node:') ? requireBuiltin(id) : process.getBuiltinModule('node:module').createRequire(file)(id);
  script.runInThisContext()(module, require, importExternal, url);
  return { exports: module.exports, isCached, save: () => orUndefined(save) };
}

/** Node has already loaded these modules when it starts a program. */
const preloaded = new Set(['buffer', 'events', 'fs', 'path', 'process', 'url', 'util'].map((name) => `node:${name}`));

/** Defers loading a module until one of its exports is used. Most checks need no threads, for example. */
function requireBuiltin(id: string): object {
  if (preloaded.has(id)) return process.getBuiltinModule(id)!;
  return new Proxy({}, { get: (_, name) => Reflect.get(process.getBuiltinModule(id)!, name) });
}
