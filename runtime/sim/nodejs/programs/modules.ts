/** The module cache of one incarnation. Each has its own, so nodes share no state and a restart forgets everything. */
import { createRequire, isBuiltin } from 'node:module';
import { dirname, extname, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { sha256Of } from '../../../../harness/support/hashes.ts';
import { refuse } from '../../machine/escapes.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import { runAs, type Untyped } from '../../machine/running.ts';
import { loadedFiles } from '../../machine/stack-traces.ts';
import type { World } from '../../machine/world.ts';
import { type Module, moduleClassOf } from './module-class.ts';
import { runnerOfHook } from './node-options.ts';
import { isOptional, packageOf } from './packages.ts';
import { withSimulatedImport } from './rewriting.ts';
import {
  compile,
  type Evaluate,
  forgetStaleSources,
  isInModulePackage,
  keyOfSource,
  resolveFile,
  type Source,
  sourceOf,
} from './sources.ts';
import type { Runner } from './typescript.ts';

/** The files of a run. Each is checked for changes only once, so that all incarnations run the same code. */
function sourcesOf(): Map<string, Source> {
  runAs(undefined, forgetStaleSources);
  return new Map();
}

/** The hashes of the run's code that is not JavaScript, by file. */
const otherHashesOf = (): Map<string, string> => new Map();

export function countAsLoaded(world: World, file: string, sha256: string): void {
  world.stateOf(otherHashesOf).set(file, sha256);
}

/** Returns the number of files that a run has loaded, and a hash of their contents that does not depend on their paths. */
export function digestOfSources(world: World): { readonly files: number; readonly sha256: string } {
  const hashes = [...world.stateOf(sourcesOf).values()].map(({ sha256 }) => sha256);
  hashes.push(...world.stateOf(otherHashesOf).values());
  hashes.sort();
  return { files: hashes.length, sha256: sha256Of(hashes.join()) };
}

export const loadedPathsOf = (world: World): readonly string[] => [...world.stateOf(sourcesOf).keys()];

/** The files that programs have loaded on this thread, except those of their dependencies. */
export const userFiles = new Set<string>();

/** The evaluation of an ES module. */
interface Evaluation {
  done?: Promise<unknown>;
  /** The modules whose evaluation it is waiting for. */
  readonly awaited: Set<Evaluation>;
}

/** Returns a module that is not a file, such as `node:fs`, or undefined for any other. */
export type BuiltinProvider = (id: string) => unknown;

export class Modules {
  readonly cache: Record<string, Module | undefined> = Object.create(null);
  main: Module | undefined;
  readonly Module = moduleClassOf({
    cache: this.cache,
    load: (id, parent) => this.#require(id, parent),
    evaluate: (module, text) => {
      const source = this.#compiling(() => compile(module.filename, text, this.#runner));
      return this.#call(source.evaluate, module, source);
    },
    evaluateFile: (module, file) => {
      const source = this.#sourceOf(file);
      return this.#call(source.evaluate, module, source);
    },
    resolve: (id, from) => this.#resolve(id, from, false),
    register: (id) => this.#installsRunner(id) || refuse(this.#owner, `called module.register('${id}')`),
    refuse: (name) => refuse(this.#owner, `called module.${name}`),
    createRequire: (location) => this.requireOf(requirerOf(location)),
    defaultFile: () => this.main?.filename ?? `${process.cwd()}/index.js`,
  });
  readonly #defaultHandler = this.Module._extensions['.js'];
  readonly #owner: Incarnation;
  readonly #provided: BuiltinProvider;
  readonly #evaluations = new Map<Module, Evaluation>();
  /** The stack of modules that are being required. */
  readonly #loading: Module[] = [];
  readonly #views = new Map<unknown, object>();
  #runner: Runner;

  constructor(owner: Incarnation, provided: BuiltinProvider, runner: Runner) {
    this.#runner = runner;
    this.#owner = owner;
    this.#provided = provided;
  }

  /** Evaluates the entry point. A CommonJS file runs synchronously, so that its ticks come before its microtasks. */
  run(file: string): Promise<unknown> | undefined {
    this.main = this.#create(file, null);
    const handler = this.#handlerOf(file);
    const source = handler === undefined ? this.#sourceOf(file) : undefined;
    if (source?.evaluateAsync !== undefined) return this.#evaluateAsync(this.main, source, source.evaluateAsync);
    if (source === undefined) handler(this.main, file);
    else this.#call(source.evaluate, this.main, source);
    this.main.loaded = true;
    return undefined;
  }

  /** Returns the `require` of a file. */
  requireOf(from: string, module = this.cache[from] ?? this.#moduleAt(from, null)): unknown {
    const resolve = (id: string, options?: object): string => this.Module._resolveFilename(id, module, false, options);
    const paths = (id: string): unknown => createRequire(from).resolve.paths(id);
    return Object.assign((id: string) => module.require(id), {
      resolve: Object.assign(resolve, { paths }),
      cache: this.cache,
      main: this.main,
      extensions: this.Module._extensions,
    });
  }

  #require(id: string, parent: Module | null): unknown {
    const provided = this.#provided(id);
    if (provided !== undefined) return provided;
    if (id.includes('/') && this.#installsRunner(id)) return {};
    const file = this.Module._resolveFilename(id, parent, false);
    if (isBuiltin(file)) return this.#provided(file);
    const module = this.#load(file, parent);
    return this.#evaluations.has(module) && 'module.exports' in Object(module.exports)
      ? module.exports['module.exports']
      : module.exports;
  }

  async importModule(id: string, from: string, importer?: Module, isModule = true): Promise<Untyped> {
    const provided = this.#provided(id);
    if (provided !== undefined) return this.#viewOf(provided, isModule);
    if (id.includes('/') && this.#installsRunner(id)) return {};
    const file = this.#resolve(id, from, usesImport(id, isModule));
    const source = this.#sourceOf(file);
    if (source.evaluateAsync === undefined) return this.#viewOf(this.#load(file, importer ?? null).exports, isModule);
    const module = this.cache[file] ?? this.#create(file, null);
    if (!this.#evaluations.has(module)) void this.#evaluateAsync(module, source, source.evaluateAsync).catch(() => {});
    const evaluation = this.#evaluations.get(module) as Evaluation;
    const waiting = importer && this.#evaluations.get(importer);
    // In a cycle, the importer continues with the exports that exist so far.
    if (!module.loaded && !(waiting !== undefined && dependsOn(evaluation, waiting))) {
      waiting?.awaited.add(evaluation);
      await evaluation.done?.finally(() => waiting?.awaited.delete(evaluation));
    }
    return this.#namespaceOf(module, isModule);
  }

  #resolve(id: string, from: string, isImport: boolean): string {
    return this.#compiling(() => {
      let realFile: string | undefined;
      try {
        realFile = resolveFile(id, from, isImport, packageOf(from) ? undefined : this.#runner.tsconfig);
        return realFile;
      } finally {
        this.#owner.machine.checkModule?.({ id, from, realFile });
      }
    });
  }

  /** If a module is a hook that compiles TypeScript, the simulator compiles as that hook would from now on. */
  #installsRunner(id: string): boolean {
    const name = runnerOfHook(id);
    if (name !== undefined) this.#runner = { ...this.#runner, name, isIsolated: id.endsWith('/transpile-only') };
    return name !== undefined;
  }

  /** A refusal ends the run, even if the program catches it. */
  #compiling<Result>(work: () => Result): Result {
    try {
      return runAs(undefined, work);
    } catch (error) {
      if (error instanceof SpecError) this.#owner.world.fail(error);
      throw error;
    }
  }

  /** Returns the program's own handler for a file's extension. The simulator compiles TypeScript and ES modules itself. */
  #handlerOf(file: string): Untyped {
    if (/\.(?:[cm]?ts|mjs|tsx|json|node)$/.test(file)) return undefined;
    const handler = this.Module._extensions[extname(file)];
    return handler === this.#defaultHandler || (file.endsWith('.js') && isInModulePackage(dirname(file)))
      ? undefined
      : handler;
  }

  #sourceOf(file: string): Source {
    const owner = this.#owner;
    if (file.endsWith('.node')) this.#refuseAddon(file);
    const sources = owner.world.stateOf(sourcesOf);
    const key = keyOfSource(file, this.#runner);
    const source = getOrInsert(sources, key, () => {
      owner.world.observer.progressed(owner);
      return this.#compiling(() => sourceOf(file, this.#runner));
    });
    owner.stateOf(loadedFiles).add(file);
    if (this.main !== undefined && [undefined, packageOf(this.main.filename)].includes(packageOf(file)))
      userFiles.add(file);
    return source;
  }

  /**
   * An addon that is loaded for an optional dependency only fails to load, because the requirer has a fallback. This
   * excludes an optional package that is nothing but the addon, which is how prebuilt binaries are installed.
   */
  #refuseAddon(file: string): never {
    const isForOptional = ({ filename, parent }: Module): boolean =>
      parent !== null && runAs(undefined, () => isOptional(filename, parent.filename));
    if (!this.#loading.some(isForOptional))
      refuse(this.#owner, `loaded the native addon ${runAs(undefined, () => relative('', file))}`);
    throw Object.assign(new Error(`The simulator cannot load the native addon ${file}`), { code: 'ERR_DLOPEN_FAILED' });
  }

  #moduleAt(file: string, parent: Module | null): Module {
    return Object.assign(new this.Module(file, parent), { filename: file });
  }

  #create(file: string, parent: Module | null): Module {
    const module = this.#moduleAt(file, parent);
    parent?.children.push(module);
    this.cache[file] = module;
    return module;
  }

  #load(file: string, parent: Module | null): Module {
    const cached = this.cache[file];
    if (cached !== undefined) return cached;
    const handler = this.#handlerOf(file);
    const source = handler === undefined ? this.#sourceOf(file) : undefined;
    const module = this.#create(file, parent);
    if (source?.evaluateAsync !== undefined) this.#evaluations.set(module, { awaited: new Set() });
    this.#loading.push(module);
    try {
      if (source === undefined) handler(module, file);
      else this.#call(source.evaluate, module, source);
      module.loaded = true;
    } finally {
      this.#loading.pop();
      if (!module.loaded) delete this.cache[file];
    }
    return module;
  }

  /** Starts in a later microtask, so that the importer can first record what it is waiting for. */
  #evaluateAsync(module: Module, source: Source, evaluate: Evaluate): Promise<unknown> {
    const done = Promise.resolve().then(async () => {
      await this.#call(evaluate, module, source);
      module.loaded = true;
    });
    this.#evaluations.set(module, { done, awaited: new Set() });
    return done;
  }

  #call(
    evaluate: Evaluate,
    module: Module,
    { isModule, lacksInterop, evaluateAsync }: Omit<Source, 'sha256'>,
  ): unknown {
    const { filename, path, exports } = module;
    // ES modules test `typeof require` and `typeof module` to find out what they are.
    const commonJs =
      isModule && !/\.m?tsx?$/.test(filename) ? [] : [this.requireOf(filename, module), module, filename, path];
    const [require, self, name, folder] = commonJs;
    const dynamicImport = (id: unknown): unknown =>
      Promise.resolve().then(() => this.importModule(String(id), filename));
    dynamicImport.Function = functionWith(dynamicImport);
    // In CommonJS that a compiler has emitted, jiti has translated the dynamic imports.
    if (evaluateAsync === undefined)
      return evaluate.call(exports, exports, require, self, name, folder, dynamicImport, dynamicImport);
    const link = (id: unknown): unknown =>
      lacksInterop ? module.require(String(id)) : this.importModule(String(id), filename, module, isModule);
    const linkSync = (id: string): unknown => {
      if (lacksInterop) return module.require(id);
      const provided = this.#provided(id);
      if (provided !== undefined) return this.#viewOf(provided, isModule);
      return this.#namespaceOf(this.#load(this.#resolve(id, filename, usesImport(id, isModule)), module), isModule);
    };
    const resolve = (id: string): string =>
      isBuiltin(id) ? id.replace(/^(?:node:)?/, 'node:') : pathToFileURL(this.#resolve(id, filename, true)).href;
    const meta = { url: pathToFileURL(filename).href, filename, dirname: path, main: module === this.main, resolve };
    return evaluate.call(undefined, exports, require, self, name, folder, dynamicImport, link, linkSync, resolve, meta);
  }

  #namespaceOf(module: Module, isModule: boolean): unknown {
    const isNamespace = this.#evaluations.has(module) && module.exports?.__esModule;
    return isNamespace ? module.exports : this.#viewOf(module.exports, isModule);
  }

  /** Returns what an import of a CommonJS module yields. */
  #viewOf(exports: Untyped, isModule: boolean): unknown {
    if (!isModule && exports?.__esModule) return exports;
    return getOrInsert(this.#views, exports, () => {
      const view = { default: exports };
      const names = Object(exports) === exports && !Array.isArray(exports) ? Object.keys(exports) : [];
      for (const name of names.filter((each) => each !== 'default' && each !== 'then')) {
        Object.defineProperty(view, name, { enumerable: true, get: () => exports[name] });
      }
      return view;
    });
  }
}

/** TypeScript in a CommonJS package is compiled to `require`, so it gets the CommonJS build of a dependency. */
const usesImport = (id: string, isModule: boolean): boolean => isModule || id.startsWith('.');

/** Returns a `Function` constructor whose functions use the given `import`. */
function functionWith(dynamicImport: unknown): unknown {
  return function create(...args: string[]): unknown {
    return new Function('$mport', withSimulatedImport(`return ${new Function(...args)}`))(dynamicImport);
  };
}

const dependsOn = (evaluation: Evaluation, other: Evaluation): boolean =>
  evaluation === other || [...evaluation.awaited].some((each) => dependsOn(each, other));

/** Converts the argument of `createRequire` to the path of a file. */
function requirerOf(location: string | URL): string {
  const path = String(location).startsWith('file:') ? fileURLToPath(location) : String(location);
  return path.endsWith('/') ? `${path}index.js` : path;
}
