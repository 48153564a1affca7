/** Decides how the simulator runs the command of a Maelstrom program. This file must not load the simulator. */

import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { delimiter, dirname, join, resolve } from 'node:path';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import type { ProgramSpec } from '../../../../harness/spec/spec.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { type NodeCommand, nodeCommandOf } from '../../../../harness/systems/node-command.ts';
import { interpreterOf } from '../../../installed.ts';
import type { Command } from '../../../os/node-process.ts';

/** `file` is an absolute path. */
export interface SimulatedCommand extends NodeCommand {
  /** Present if `file` is a Go module: its bytes, and the path of Go's wasm_exec.js. */
  readonly go?: { readonly bytes: Buffer; readonly support: string };
}

export const isWebAssembly = ({ bin }: Pick<ProgramSpec, 'bin'>): boolean => bin.endsWith('.wasm');

const goBuild = 'GOOS=js GOARCH=wasm go build -o node.wasm';

/**
 * Returns undefined if the program needs the supervisor, because it is not JavaScript, TypeScript, or Go for `GOOS=js`.
 * Throws a SpecError if a file is missing.
 */
export function simulatedCommandOf(command: Command): SimulatedCommand | undefined {
  const [bin, ...args] = command;
  const nodeCommand = nodeCommandOf(command);
  if (nodeCommand !== undefined) return { ...nodeCommand, file: scriptOf(nodeCommand.file) };
  const folders = bin.includes('/') ? [''] : ['', ...(process.env.PATH ?? '').split(delimiter)];
  const file = folders.map((folder) => resolve(folder, bin)).find((each) => existsSync(each));
  if (file === undefined) throw SpecError.fileAccess(`--bin ${bin} does not exist`);
  if (isWebAssembly({ bin })) return { runner: 'node', execArgv: [], file, args, go: goModuleOf(file) };
  const interpreter = interpreterOf(file) ?? (/\.[cm]?[jt]s$/.test(file) ? ['node'] : []);
  return interpreter.length === 0 ? undefined : nodeCommandOf([...interpreter, realpathSync(file), ...args]);
}

function scriptOf(name: string): string {
  try {
    return createRequire(resolve('index.js')).resolve(resolve(name));
  } catch {
    throw SpecError.fileAccess(`the program ${name} does not exist`);
  }
}

function goModuleOf(file: string): NonNullable<SimulatedCommand['go']> {
  const bytes = readFileSync(file);
  const imported = importsOf(bytes);
  if (imported.includes('gojs') || imported.includes('go')) return { bytes, support: supportFileOf(file) };
  const problem = imported.some((name) => name.startsWith('wasi'))
    ? 'is a WASI module, which the simulator cannot run'
    : 'is not a WebAssembly module that Go built for GOOS=js';
  throw SpecError.unsupported(
    `${file} ${problem}: build it with ${goBuild}, or test a native build with --runtime process`,
  );
}

declare const WebAssembly: {
  readonly Module: { new (bytes: Buffer): object; imports(module: object): readonly { readonly module: string }[] };
};

function importsOf(bytes: Buffer): readonly string[] {
  return orUndefined(() => WebAssembly.Module.imports(new WebAssembly.Module(bytes)).map(({ module }) => module)) ?? [];
}

/** Finds wasm_exec.js, which must come from the Go release that built the module. Go 1.24 moved it from misc/ to lib/. */
function supportFileOf(module: string): string {
  const adjacentFile = join(dirname(module), 'wasm_exec.js');
  if (existsSync(adjacentFile)) return adjacentFile;
  const root = goRootFor(dirname(module));
  const candidates = root === undefined ? [] : ['lib', 'misc'].map((folder) => join(root, folder, 'wasm/wasm_exec.js'));
  const found = candidates.find((candidate) => existsSync(candidate));
  if (found !== undefined) return found;
  throw SpecError.unavailable(
    `${module} needs wasm_exec.js, which is not beside it or in a Go installation on the PATH: install Go, or copy lib/wasm/wasm_exec.js (misc/wasm before Go 1.24) from the release that built the module to ${adjacentFile}`,
  );
}

const goRoots = new Map<string, string>();

/** The folder matters, because its go.mod may select another toolchain. */
function goRootFor(cwd: string): string | undefined {
  const askGo = (): string => execFileSync('go', ['env', 'GOROOT'], { cwd, encoding: 'utf8', stdio: 'pipe' }).trim();
  return orUndefined(() => getOrInsert(goRoots, cwd, askGo));
}
