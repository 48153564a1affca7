/** The built-in modules as a program sees them. */
import { isBuiltin } from 'node:module';
import { refuse } from '../escapes.ts';
import { fsOf } from '../fs/fs.ts';
import { builtin } from '../private/bindings.ts';
import { runAs, type Untyped } from '../running.ts';
import { Modules, type Provided } from './modules.ts';
import type { Program } from './program.ts';

/** Copies a module, so that a program that patches it does not affect other nodes. Accessors stay live. */
function copyOf(real: Untyped, members: object = {}): unknown {
  if (Object.getPrototypeOf(real) !== Object.prototype) return real;
  const descriptors = { ...Object.getOwnPropertyDescriptors(real), ...Object.getOwnPropertyDescriptors(members) };
  return Object.defineProperties({}, descriptors);
}

/** Replaces the functions and classes that would do real I/O. */
function refusing(program: Program, module: string, real: Untyped, names: readonly string[]): unknown {
  const refusalOf = (name: string): unknown => {
    const refusal = (): never => refuse(program, `called ${module}.${name}`);
    return new Proxy(real[name], { apply: refusal, construct: refusal });
  };
  return copyOf(real, Object.fromEntries(names.filter((name) => name in real).map((name) => [name, refusalOf(name)])));
}

const adapted: Readonly<Record<string, (program: Program, real: Untyped) => unknown>> = {
  fs: (program) => program.stateOf(fsOf),
  'fs/promises': (program) => program.stateOf(fsOf).promises,
  process: () => globalThis.process,
  console: () => globalThis.console,
  module: (program) => program.modules.Module,
  worker_threads: (_, real) => copyOf(real, { isMainThread: true, parentPort: null, threadId: 0, workerData: null }),
  inspector: (program, real) => refusing(program, 'inspector', real, ['open', 'Session']),
  'inspector/promises': (program, real) => refusing(program, 'inspector', real, ['open', 'Session']),
  wasi: (program, real) => refusing(program, 'wasi', real, ['WASI']),
  sqlite: (program, real) => refusing(program, 'sqlite', real, ['DatabaseSync', 'Database']),
  ffi: (program, real) => refusing(program, 'ffi', real, ['DynamicLibrary', 'dlopen']),
  // Node reads `globalAgent` from this object itself.
  https: (_, real) => real,
};

/** Loads a built-in module outside the simulation, because it is shared by all runs. */
export const loadBuiltin = (id: string): unknown => (isBuiltin(id) ? runAs(undefined, () => builtin(id)) : undefined);

export function modulesOf(program: Program): Modules {
  const own = new Map<string, unknown>();
  const provided: Provided = (id) => {
    if (!isBuiltin(id)) return undefined;
    const name = id.replace('node:', '');
    if (!own.has(name)) {
      const real = loadBuiltin(id);
      own.set(name, adapted[name]?.(program, real) ?? copyOf(real));
    }
    return own.get(name);
  };
  return new Modules(program, provided, program.launch.runner ?? { name: 'node' });
}
