/**
 * Resolves and compiles the files of a program. A file is compiled once per thread, and evaluated again in each
 * incarnation. ES modules and TypeScript are translated to functions, with their line numbers preserved.
 */

import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { compileFunction } from 'node:vm';
import type { Jiti } from 'jiti';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { debugging } from '../../../../harness/run/step-limit.ts';
import { sha256Of } from '../../../../harness/support/hashes.ts';
import { InheritedTranslations } from '../../../../harness/support/inherited-translations.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { classFields } from './class-fields.ts';
import { nearest, tsconfigOf } from './packages.ts';
import { replaceInCode, simulatedImportMeta, withSimulatedImport } from './rewriting.ts';
import { sourceLines } from './source-lines.ts';
import { withCache } from './translation-cache.ts';
import { emit, forgetStaleOutputs, projectOf, type Runner, versionOf } from './typescript.ts';

/** The parameters of a module's function. `$mport` replaces `import` in CommonJS and has the same length. */
const parameters = ['exports', 'require', 'module', '__filename', '__dirname'];
const importParameters = ['$mport', 'jitiImport', 'jitiImportSync', 'jitiESMResolve', '$mport_meta'];

export type Evaluate = (this: unknown, ...args: unknown[]) => unknown;

export interface Source {
  readonly sha256: string;
  /** Whether its imports follow Node's rules for ES modules. TypeScript in a CommonJS package uses `esModuleInterop`. */
  readonly isModule: boolean;
  /** Whether an import yields what `require` does, as in TypeScript without `esModuleInterop`. */
  readonly lacksInterop?: boolean;
  /** The function for `require`. It throws if the module has a top-level await. */
  readonly evaluate: Evaluate;
  /** The function for `import`, which awaits the module's own imports. Absent for CommonJS. */
  readonly evaluateAsync?: Evaluate;
}

const jitis = new Map<string, Jiti>();

/**
 * Returns a jiti that knows the path aliases of a file's `tsconfig.json`. It is loaded only for programs that need it,
 * because its compiler takes half a second to load.
 */
function jitiFor(file: string, tsconfig = tsconfigOf(file)): Jiti {
  const options = { fsCache: false, interopDefault: false, tsconfigPaths: tsconfig ?? false };
  return getOrInsert(jitis, tsconfig ?? '', () => createRequire(import.meta.url)('jiti').createJiti(file, options));
}

const resolved = new Map<string, string>();

/** Returns the file that `require(id)` or `import(id)` in the file `from` loads. Throws Node's error if there is none. */
export function resolveFile(id: string, from: string, isImport: boolean, tsconfig?: string): string {
  return getOrInsert(resolved, `${dirname(from)}\0${id}\0${isImport}\0${tsconfig}`, () => {
    const asImport = (): string | undefined => {
      const url = jitiFor(from, tsconfig).esmResolve(id, { parentURL: pathToFileURL(from), try: true });
      return url?.startsWith('file:') ? fileURLToPath(url) : url;
    };
    try {
      return (isImport ? asImport() : undefined) ?? createRequire(from).resolve(id);
    } catch (error) {
      // TypeScript files may be required without their extension, or by an alias.
      const file = isImport || !(/^[./]/.test(id) || /\.[cm]?tsx?$/.test(from)) ? undefined : asImport();
      if (file !== undefined) return file;
      throw isImport ? Object.assign(error as Error, { code: 'ERR_MODULE_NOT_FOUND' }) : error;
    }
  });
}

const packageTypes = new Map<string, boolean>();

export function isInModulePackage(folder: string): boolean {
  return getOrInsert(packageTypes, folder, () => {
    const manifest = nearest('package.json', folder);
    return manifest !== undefined && JSON.parse(readFileSync(manifest, 'utf8').trim()).type === 'module';
  });
}

const sources = new Map<string, Source & { readonly version: string }>();

const isTypeScript = (file: string): boolean => /\.[cm]?tsx?$/.test(file);

/** Call it before each run. */
export function forgetStaleSources(): void {
  if (forgetStaleOutputs()) sources.clear();
}

export const keyOfSource = (file: string, runner: Runner): string =>
  isTypeScript(file) ? `${file} ${JSON.stringify(runner)}` : file;

const textOf = (file: string): string => readFileSync(file, 'utf8').replace(/^\uFEFF/, '');

/** Returns the compiled file. It is compiled again if it has changed. */
export function sourceOf(file: string, runner: Runner): Source {
  const [key, version] = [keyOfSource(file, runner), versionOf(file)];
  if (sources.get(key)?.version !== version) {
    const text = textOf(file);
    const sha256 = sha256Of(text);
    sources.set(key, { version, sha256, ...compile(file, text, runner) });
  }
  return sources.get(key) as Source;
}

const inherited = new InheritedTranslations('ftest.simulatorTranslations');

/** The files whose translations later threads inherit. */
const configFiles = new Set<string>();

/** Translates the files of a config for the threads that start later. They report any error when they load the file. */
export function translateConfigAhead(files: readonly string[]): void {
  for (const file of files) {
    configFiles.add(file);
    orUndefined(() => compile(file, textOf(file), { name: 'jiti' }));
  }
}

/** The text that V8 compiled for each file. The offsets in its coverage refer to it. */
export const compiledTexts = new Map<string, string>();

/** Maps each line to the same line of the file, so that a debugger shows the source. A file's own map is kept. */
function withSourceMap(file: string, body: string): string {
  const source = existsSync(file) ? readFileSync(file, 'utf8') : body;
  if (source === body) return body;
  const mappings = `AAAA${';AACA'.repeat(source.split('\n').length - 1)}`;
  const map = JSON.stringify({
    version: 3,
    sources: [pathToFileURL(file)],
    sourcesContent: [source],
    names: [],
    mappings,
  });
  const [, url = `data:application/json;base64,${Buffer.from(map).toString('base64')}`] =
    /^\/\/# sourceMappingURL=(\S+)/m.exec(source) ?? [];
  return `${body}\n//# sourceMappingURL=${url}`;
}

function compileBody(filename: string, body: string): Evaluate {
  const evaluate = compileFunction(
    debugging.isOn ? withSourceMap(filename, body) : body,
    [...parameters, ...importParameters],
    { filename },
  ) as Evaluate;
  compiledTexts.set(filename, body);
  return evaluate;
}

export function compile(file: string, text: string, runner: Runner): Omit<Source, 'sha256'> {
  if (file.endsWith('.json')) {
    const evaluate: Evaluate = (_exports, _require, module) =>
      Object.assign(module as object, { exports: JSON.parse(text) });
    return { isModule: false, evaluate };
  }
  const isModule = /\.m[jt]s$/.test(file) || (!/\.c[jt]s$/.test(file) && isInModulePackage(dirname(file)));
  const source = text.replace(/^#!/, '//');
  if (isTypeScript(file)) return { isModule, ...compileTypeScript(file, source, isModule, runner) };
  if (isModule) return { isModule, ...moduleOf(file, source, translateOnce(file, source)) };
  try {
    return { isModule, evaluate: compileBody(file, withSimulatedImport(source)) };
  } catch (error) {
    // Node also retries a file as an ES module if it has that syntax.
    if (file.endsWith('.cjs') || !/^\s*(?:import|export)\b|\bawait\b|\bimport\.meta\b/m.test(source)) throw error;
    return { isModule: true, ...moduleOf(file, source, translateOnce(file, source)) };
  }
}

/** Uses the project's compiler if there is one. Otherwise it uses jiti, and refuses what jiti would compile differently. */
function compileTypeScript(
  file: string,
  source: string,
  isModule: boolean,
  runner: Runner,
): Omit<Source, 'sha256' | 'isModule'> {
  const project = projectOf(file, isModule, runner);
  const { options, emitsCommonJs } = project;
  const emitted = runner.name === 'jiti' ? undefined : emit(file, source, project);
  if (emitted !== undefined) {
    const babel = { comments: false, sourceType: emitsCommonJs ? 'script' : 'module' };
    const code = translate(file, emitted.code, [[sourceLines, { mappings: emitted.mappings }]], { babel });
    return emitsCommonJs ? { evaluate: compileBody(file, withSimulatedImport(code)) } : moduleOf(file, source, code);
  }
  let refusal: SpecError | undefined;
  const refuse = (feature: string): void => {
    const message = `${file} uses ${feature}, which the simulator can compile only with the project's TypeScript: install it with npm install --save-dev typescript`;
    refusal ??= SpecError.unsupported(message);
  };
  const isDefining = options.useDefineForClassFields ?? /^es(?:202[2-9]|next)$/i.test(options.target);
  const fields = runner.name === 'jiti' ? { isDefining } : { isDefining, options, refuse };
  const lacksInterop = emitsCommonJs && !(options.esModuleInterop ?? /^node/i.test(options.module));
  const code = translate(file, source, [[classFields, fields]], { ts: true });
  if (refusal !== undefined) throw refusal;
  return { lacksInterop, ...moduleOf(file, source, code) };
}

/** Increase it whenever `translate` changes its output. */
const translationVersion = '2';

function translateOnce(file: string, source: string): string {
  const { version } = createRequire(import.meta.url)('jiti/package.json');
  return withCache(file, [version, translationVersion, source], () => translate(file, source));
}

function translate(file: string, source: string, plugins: unknown[] = [], { ts = false, babel = {} } = {}): string {
  const options = { source, filename: file, async: true, retainLines: true, ts };
  const input = [options, babel, plugins];
  const code =
    inherited.get(file, input) ??
    jitiFor(file).transform({ ...options, babel: { ...babel, plugins: [...plugins, simulatedImportMeta] } });
  if (configFiles.has(file)) inherited.add(file, input, code);
  const [, failure] = /^exports\.__JITI_ERROR__ = (.*)/s.exec(code) ?? [];
  if (failure !== undefined) {
    const { message, line, column } = JSON.parse(failure);
    throw new SyntaxError(`${message.trim()} (${file}:${line}:${column + 1})`);
  }
  return code;
}

function moduleOf(file: string, source: string, code: string): Pick<Source, 'evaluate' | 'evaluateAsync'> {
  const body = withSimulatedImport(`'use strict'; return (async () => {${code}\n})()`);
  const [imports, replacementOf] = [/await jitiImport\(/g, (): string => '  jitiImportSync('];
  const withoutAwait = (): string =>
    source.includes('jitiImport') ? replaceInCode(body, imports, replacementOf) : body.replace(imports, replacementOf);
  let sync: Evaluate | undefined;
  const asynchronous = compileBody(file, body);
  return {
    evaluateAsync: asynchronous,
    evaluate(...args) {
      try {
        // Both forms have the same offsets.
        sync ??= compileBody(file, withoutAwait().replace('async', '     '));
      } catch {
        const message = `require() cannot load ${file}, because it has a top-level await`;
        throw Object.assign(new Error(message), { code: 'ERR_REQUIRE_ASYNC_MODULE' });
      }
      return sync.apply(this, args);
    },
  };
}
