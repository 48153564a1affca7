/** Compiles TypeScript with the project's own compiler, as the runner of the command would. Type errors are not reported. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, parse, resolve } from 'node:path';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import type { Untyped } from '../../machine/running.ts';
import { packageOf, readTsconfig, tsconfigOf } from './packages.ts';

export interface Runner {
  readonly name: 'node' | 'tsx' | 'ts-node' | 'jiti';
  /** Whether ts-node compiles each file without the types of the others. The other runners always do. */
  readonly isIsolated?: boolean;
  /** Takes the place of the nearest `tsconfig.json`. */
  readonly tsconfig?: string | undefined;
}

export interface Emitted {
  readonly code: string;
  /** The field of the source map. */
  readonly mappings: string;
}

/** The settings for one file. */
export interface Project {
  readonly tsconfig: string | undefined;
  /** The `compilerOptions` that take effect, and those of them that differ from the file's. */
  readonly options: Readonly<Record<string, Untyped>>;
  readonly overrides: object;
  readonly isIsolated: boolean;
  /** ts-node emits CommonJS in a CommonJS package. The other runners accept the syntax of ES modules everywhere. */
  readonly emitsCommonJs: boolean;
}

/** The compiler only has to produce JavaScript and its source map. */
const emitOnly = {
  ...{ noEmit: false, noEmitOnError: false, emitDeclarationOnly: false, declaration: false, declarationMap: false },
  ...{ composite: false, incremental: false, isolatedDeclarations: false, rewriteRelativeImportExtensions: false },
  ...{ sourceMap: true, inlineSourceMap: false, sourceRoot: '', mapRoot: '', removeComments: true },
};

/** The options of ts-node if there is no `tsconfig.json`. */
const tsNodeDefaults = { target: 'es2021', module: 'node16', esModuleInterop: true };

export function projectOf(file: string, isModule: boolean, runner: Runner): Project {
  const tsconfig = (packageOf(file) === undefined && runner.tsconfig) || tsconfigOf(file);
  const { compilerOptions, 'ts-node': section } = readTsconfig(tsconfig);
  if (runner.name !== 'ts-node') {
    const { target = '', useDefineForClassFields = !/^es(?:[356]|201\d|202[01])$/i.test(target) } = compilerOptions;
    const overrides = {
      ...{ target: 'es2022', module: 'preserve', useDefineForClassFields, importHelpers: false, noEmitHelpers: false },
      ...(runner.name === 'tsx' && { emitDecoratorMetadata: false }),
    };
    return {
      tsconfig,
      overrides,
      options: { ...compilerOptions, ...overrides },
      isIsolated: true,
      emitsCommonJs: false,
    };
  }
  const { transpileOnly, compilerOptions: tsNodeOptions, require: preloads = [], ...others } = section;
  const unknown = [
    ...Object.keys(others).filter(
      (key) => !/^(?:esm|files|experimental\w*Resol\w+|pretty|logError|ignoreDiagnostics)$/.test(key) && others[key],
    ),
    ...preloads.filter((id: string) => id !== 'tsconfig-paths/register').map((id: string) => `require: ${id}`),
  ];
  if (unknown.length > 0) {
    const message = `the simulator does not support the ts-node option ${unknown[0]} in ${tsconfig}: run the compiled JavaScript, or use a real runtime`;
    throw SpecError.unsupported(message);
  }
  const settings = { ...(tsconfig === undefined && tsNodeDefaults), ...tsNodeOptions };
  const { module = '' } = { ...compilerOptions, ...settings };
  const overrides = { ...settings, ...(!/^node/i.test(module) && { module: isModule ? 'esnext' : 'commonjs' }) };
  const isIsolated = Boolean(runner.isIsolated || transpileOnly);
  return { tsconfig, overrides, options: { ...compilerOptions, ...overrides }, isIsolated, emitsCommonJs: !isModule };
}

/** Returns the output for a file, or for all files that it imports too, by their paths. */
type Compiler = (file: string, text: string, project: Project) => ReadonlyMap<string, Emitted>;

const syntaxError = (message: string, file: string, line: number): SyntaxError =>
  new SyntaxError(`${message} (${file}:${line})`);

/** TypeScript 6 and older. */
const inProcess =
  (ts: Untyped): Compiler =>
  (file, text, { tsconfig, overrides, isIsolated, emitsCommonJs }) => {
    const host = { ...ts.sys, readDirectory: () => [], onUnRecoverableConfigFileDiagnostic() {} };
    const options = {
      ...(tsconfig && ts.getParsedCommandLineOfConfigFile(tsconfig, {}, host)?.options),
      ...ts.convertCompilerOptionsFromJson({ ...overrides, ...emitOnly }, dirname(file)).options,
      ...{ outFile: undefined, outDir: undefined, suppressOutputPathCheck: true, noCheck: true },
    };
    const check = ([first]: Untyped[]): void => {
      if (first === undefined) return;
      const { line } = first.file.getLineAndCharacterOfPosition(first.start);
      throw syntaxError(ts.flattenDiagnosticMessageText(first.messageText, ' '), first.file.fileName, line + 1);
    };
    if (isIsolated) {
      // Without a package.json, only the extension tells the compiler which format to emit.
      const fileName = file.replace(/\.[cm]?ts$/, emitsCommonJs ? '.cts' : '.mts');
      const isByExtension = /^Node/.test(ts.ModuleKind[options.module]) || /\.[cm]ts$/.test(file);
      const settings = { fileName: isByExtension ? fileName : file, compilerOptions: options, reportDiagnostics: true };
      const { outputText, sourceMapText, diagnostics } = ts.transpileModule(text, settings);
      check(diagnostics.filter((each: Untyped) => each.file));
      return new Map([[file, { code: outputText, mappings: JSON.parse(sourceMapText).mappings }]]);
    }
    const program = ts.createProgram([file], options);
    check(program.getSyntacticDiagnostics());
    const outputs = new Map<string, Emitted>();
    program.emit(undefined, (name: string, code: string, _bom: unknown, _onError: unknown, [source]: Untyped[]) => {
      const path = resolve(source.fileName);
      const part = name.endsWith('.map') ? { mappings: JSON.parse(code).mappings } : { code };
      outputs.set(path, { ...outputs.get(path), ...part } as Emitted);
    });
    return outputs;
  };

/** TypeScript 7 is a native program, without an API that emits. */
const byCommand =
  (tsc: string): Compiler =>
  (file, _, { tsconfig, overrides, isIsolated }) => {
    const outDir = mkdtempSync(join(tmpdir(), 'ftest-tsc-'));
    try {
      const outputOptions = {
        outDir,
        rootDir: parse(file).root,
        declarationDir: null,
        tsBuildInfoFile: null,
        types: [],
      };
      const isolation = isIsolated && { isolatedModules: true };
      const compilerOptions = { ...overrides, ...emitOnly, ...outputOptions, ...isolation, noCheck: true };
      const config = { extends: tsconfig, compilerOptions, files: [file], include: [] };
      writeFileSync(join(outDir, 'tsconfig.json'), JSON.stringify(config));
      const args = [tsc, '--project', outDir, '--pretty', 'false'];
      const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
      const [, name, line, message] = /^(.+\.[cm]?tsx?)\((\d+),\d+\): error TS1\d{3}: (.*)/m.exec(stdout) ?? [];
      if (name !== undefined) throw syntaxError(message as string, resolve(name), Number(line));
      const maps = readdirSync(outDir, { recursive: true, encoding: 'utf8' }).filter((each) => each.endsWith('.map'));
      if (maps.length === 0) {
        const problem = `${stdout}${stderr}`.trim().split('\n').slice(0, 5).join('\n');
        throw SpecError.unsupported(`${tsc} could not compile ${file}:\n${problem}`);
      }
      return new Map(
        maps.map((each) => {
          const path = join(outDir, each);
          const { sources, mappings } = JSON.parse(readFileSync(path, 'utf8'));
          return [resolve(dirname(path), sources[0]), { code: readFileSync(path.slice(0, -4), 'utf8'), mappings }];
        }),
      );
    } finally {
      rmSync(outDir, { recursive: true });
    }
  };

function compilerFor(file: string): Compiler | undefined {
  const folders = createRequire(file).resolve.paths('typescript') ?? [];
  const folder = folders.map((each) => join(each, 'typescript')).find((each) => existsSync(each));
  if (folder === undefined || packageOf(file) !== undefined) return undefined;
  const ts = createRequire(file)(folder.concat(existsSync(join(folder, 'lib/typescript.js')) ? '' : '/package.json'));
  return ts.transpileModule ? inProcess(ts) : byCommand(join(folder, ts.bin.tsc));
}

export function versionOf(file: string): string {
  const stats = statSync(file, { throwIfNoEntry: false });
  return `${stats?.mtimeMs} ${stats?.size}`;
}

/** The outputs by their settings and path, and the version of each file that they depend on. */
const outputs = new Map<string, Emitted>();
const inputs = new Map<string, string>();

/** Forgets all outputs if any input has changed, because one file's types affect the others. Returns whether it did. */
export function forgetStaleOutputs(): boolean {
  if ([...inputs].every(([file, version]) => versionOf(file) === version)) return false;
  outputs.clear();
  inputs.clear();
  return true;
}

/** Returns undefined if the project has no compiler. Throws a SyntaxError if a file has one. */
export function emit(file: string, text: string, project: Project): Emitted | undefined {
  const keyOf = (path: string): string => `${JSON.stringify(project)} ${path}`;
  if (!outputs.has(keyOf(file))) {
    for (const [path, emitted] of compilerFor(file)?.(file, text, project) ?? []) {
      outputs.set(keyOf(path), emitted);
      for (const input of [path, project.tsconfig ?? path]) inputs.set(input, versionOf(input));
    }
  }
  return outputs.get(keyOf(file));
}
