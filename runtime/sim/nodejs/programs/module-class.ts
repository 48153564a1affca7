/** The `Module` class of one program. Path aliases, tracing, and mocks work by replacing its private methods. */
import { readFileSync } from 'node:fs';
import real, { createRequire, isBuiltin } from 'node:module';
import { dirname } from 'node:path';
import { runAs, type Untyped } from '../../machine/running.ts';

export interface Module {
  readonly id: string;
  filename: string;
  readonly path: string;
  readonly paths: readonly string[];
  readonly parent: Module | null;
  readonly children: Module[];
  exports: Untyped;
  loaded: boolean;
  require(id: string): unknown;
  _compile(text: string, file: string): unknown;
}

export interface Loader {
  readonly cache: object;
  /** Returns the exports of a built-in module or a file. */
  load(id: string, parent: Module | null): unknown;
  evaluate(module: Module, text: string): unknown;
  evaluateFile(module: Module, file: string): unknown;
  resolve(id: string, from: string): string;
  /** Accepts only the hooks that compile TypeScript. */
  register(id: string): void;
  refuse(name: string): never;
  createRequire(location: string | URL): unknown;
  /** The requirer of a module that has no parent. */
  defaultFile(): string;
}

export function moduleClassOf(loader: Loader): Untyped {
  function Module(this: object, id = '', parent: Module | null = null): void {
    const path = dirname(id);
    const paths = (real as Untyped)._nodeModulePaths(path);
    Object.assign(this, { id, filename: null, path, paths, parent, children: [], exports: {}, loaded: false });
  }
  Object.assign(Module.prototype, {
    isPreloading: false,
    load(this: Module, file: string): void {
      this.filename = file;
      (Module as Untyped)._extensions['.js'](this, file);
      this.loaded = true;
    },
    require(this: Module, id: string): unknown {
      return (Module as Untyped)._load(id, this, false);
    },
    _compile(this: Module, text: string, file: string): unknown {
      this.filename ??= file;
      return loader.evaluate(this, text);
    },
  });
  const noop = (): void => {};
  const { _compile } = Module.prototype;
  // A hook that transforms code replaces `_compile`. Any other file can use its cached compilation.
  const compileFile = (module: Module, file: string): unknown =>
    module._compile === _compile
      ? loader.evaluateFile(module, file)
      : module._compile(
          runAs(undefined, () => readFileSync(file, 'utf8')),
          file,
        );
  const refusals = ['registerHooks', 'runMain']
    .filter((name) => name in real)
    .map((name) => [name, () => loader.refuse(name)]);
  // The compile cache affects only the speed of a real start.
  const cache = { enableCompileCache: () => ({}), flushCompileCache: noop, getCompileCacheDir: noop };
  return Object.assign(Module, real, Object.fromEntries(refusals), cache, {
    Module,
    _cache: loader.cache,
    _extensions: { '.js': compileFile, '.json': noop, '.node': noop },
    _load: loader.load,
    _resolveFilename(id: string, parent?: Module | null, _isMain?: boolean, options?: { paths?: string[] }): string {
      if (isBuiltin(id)) return id;
      const from = parent?.filename ?? loader.defaultFile();
      return options?.paths === undefined
        ? loader.resolve(id, from)
        : runAs(undefined, () => createRequire(from).resolve(id, options));
    },
    createRequire: loader.createRequire,
    register: (id: unknown) => void loader.register(String(id)),
    syncBuiltinESMExports: noop,
  });
}
