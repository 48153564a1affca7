/**
 * Loads a bundled CommonJS script with V8's code cache, because compiling takes longer than a short command does. Node
 * 20 cannot cache ES modules. The cache is stored inside the package, so uninstalling removes it.
 *
 * Built-in modules come from `getBuiltinModule`, because importing one evaluates all of its lazy exports.
 */
import type { Stats } from 'node:fs';

export interface CachedScript<Exports> {
  readonly exports: Exports;
  /** Whether V8 accepted a cache. */
  readonly isCached: boolean;
  /** Stores the code that has been compiled so far, if that is likely to help later runs. Never throws. */
  save(): void;
}

interface CachePlace {
  readonly folder: string;
  /** Runs with the same name share a cache. */
  readonly name: string;
}

/** The files that a script may import, by its name for them. V8 does not let a cached script use `import()` itself. */
type Imports = Readonly<Record<string, () => Promise<object>>>;

/** The cache starts with the hash on the script's first line, and then the CPU seconds of the run that wrote it. */
const hashLength = 64;
const headerLength = hashLength + 8;

/**
 * Evaluates `file`, which `dev/packaging/build.js` wrote. The cache in `folder` is ignored if it is missing or stale,
 * or if anyone but the script's owner could have written it.
 */
export function loadScript<Exports>(
  file: string,
  { folder, name }: CachePlace,
  imports: Imports = {},
): CachedScript<Exports> {
  const fs = process.getBuiltinModule('node:fs');
  const { Script } = process.getBuiltinModule('node:vm');
  const cacheFile = `${folder}/${name}-${process.version}-${process.arch}.bin`;
  const source = fs.readFileSync(file, 'latin1');
  // V8 checks its own version and flags, but only the length of the source.
  const hash = source.slice('//'.length, '//'.length + hashLength);
  const owner = fs.statSync(file).uid;
  const isPrivate = ({ uid, mode }: Stats): boolean => uid === owner && (mode & 0o022) === 0;
  const cache = attempt(() => {
    const bytes = isPrivate(fs.lstatSync(folder)) && isPrivate(fs.lstatSync(cacheFile)) && fs.readFileSync(cacheFile);
    if (bytes === false || bytes.toString('latin1', 0, hashLength) !== hash) return undefined;
    return { cpuS: bytes.readDoubleLE(hashLength), cachedData: bytes.subarray(headerLength) };
  });
  const script = new Script(source, { filename: file, ...(cache && { cachedData: cache.cachedData }) });
  const isCached = cache !== undefined && script.cachedDataRejected !== true;

  const save = (): void => {
    const cpuS = process.cpuUsage().user / 1e6;
    // V8 compiles a function when it is first called, so a much longer run has probably compiled more.
    if ((isCached && cpuS < 2 * cache.cpuS) || process.geteuid?.() !== owner) return;
    fs.mkdirSync(folder, { recursive: true, mode: 0o755 });
    if (!isPrivate(fs.lstatSync(folder))) return;
    const header = Buffer.alloc(headerLength, hash, 'latin1');
    header.writeDoubleLE(cpuS, hashLength);
    const partial = `${cacheFile}.${process.pid}`;
    const opened = fs.openSync(partial, 'wx', 0o644);
    try {
      fs.writeFileSync(opened, Buffer.concat([header, script.createCachedData()]));
      fs.fsyncSync(opened);
      fs.renameSync(partial, cacheFile);
    } finally {
      fs.closeSync(opened);
      fs.rmSync(partial, { force: true });
    }
  };

  const url = process.getBuiltinModule('node:url').pathToFileURL(file).href;
  const module = { exports: {} as Exports };
  const importExternal = async (id: string): Promise<object> => process.getBuiltinModule(id) ?? imports[id]!();
  const require = (id: string): object =>
    id.startsWith('node:') ? requireBuiltin(id) : process.getBuiltinModule('node:module').createRequire(file)(id);
  script.runInThisContext()(module, require, importExternal, url);
  return { exports: module.exports, isCached, save: () => attempt(save) };
}

/** Node has already loaded these modules when it starts a program. */
const preloaded = new Set(['buffer', 'events', 'fs', 'path', 'process', 'url', 'util'].map((name) => `node:${name}`));

/** Defers loading a module until one of its exports is used. Most checks need no threads, for example. */
function requireBuiltin(id: string): object {
  if (preloaded.has(id)) return process.getBuiltinModule(id)!;
  return new Proxy({}, { get: (_, name) => Reflect.get(process.getBuiltinModule(id)!, name) });
}

/** Returns undefined if `work` throws. The cache is optional, so no error of the file system matters. */
function attempt<Result>(work: () => Result): Result | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
