/** The built-in modules as a program sees them. */
import { isBuiltin } from 'node:module';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { refuse } from '../../machine/escapes.ts';
import { runAs, type Untyped } from '../../machine/running.ts';
import { fsOf } from '../fs/fs.ts';
import { builtin } from '../private/bindings.ts';
import { undiciOf } from '../private/fetch.ts';
import { type BuiltinProvider, Modules } from './modules.ts';
import type { Program } from './program.ts';

/** Copies a module, so that a program that patches it does not affect other nodes. Accessors stay live. */
function copyOf(real: Untyped, members: object = {}): unknown {
  if (Object.getPrototypeOf(real) !== Object.prototype && Object.keys(members).length === 0) return real;
  const descriptors = { ...Object.getOwnPropertyDescriptors(real), ...Object.getOwnPropertyDescriptors(members) };
  return Object.defineProperties({}, descriptors);
}

/** Replaces the functions and classes that would do real I/O, including their static methods. */
function withRefusals(program: Program, module: string, real: Untyped, names: readonly string[]): unknown {
  const refusalOf = (name: string): unknown => {
    const refusal = (): never => refuse(program, `called ${module}.${name}`);
    const get = (target: Untyped, key: string | symbol): unknown =>
      typeof target[key] === 'function' && Object.hasOwn(target, key) && typeof key === 'string'
        ? () => refuse(program, `called ${module}.${name}.${key}`)
        : target[key];
    return new Proxy(real[name], { apply: refusal, construct: refusal, get });
  };
  return copyOf(real, Object.fromEntries(names.filter((name) => name in real).map((name) => [name, refusalOf(name)])));
}

/** Refuses a change to these settings. Node reads them from the real module, which all nodes share. */
function withFixedSettings(program: Program, module: string, real: Untyped, settings: RegExp): unknown {
  const members = {};
  for (const name of Object.getOwnPropertyNames(real).filter((each) => settings.test(each))) {
    const set = (value: unknown): unknown => value === real[name] || refuse(program, `set ${module}.${name}`);
    Object.defineProperty(members, name, { get: () => real[name], set, enumerable: true, configurable: true });
  }
  return copyOf(real, members);
}

const functionsOf = (owner: Untyped): string[] =>
  Object.keys(owner).filter((name) => typeof owner[name] === 'function');

/** `http` also exports classes of `fetch`, of which each program has its own copy. */
function httpOf(program: Program, real: Untyped): unknown {
  const members: Untyped = {};
  for (const name of ['WebSocket', 'CloseEvent'].filter((each) => each in real)) {
    const get = (): unknown => program.stateOf(undiciOf)[name];
    Object.defineProperty(members, name, { get, enumerable: true, configurable: true });
  }
  if ('setGlobalProxyFromEnv' in real) {
    members.setGlobalProxyFromEnv = (env = process.env): unknown =>
      env.http_proxy || env.HTTP_PROXY || env.https_proxy || env.HTTPS_PROXY
        ? refuse(program, 'called http.setGlobalProxyFromEnv with a proxy')
        : () => {};
  }
  return copyOf(real, members);
}

/** ZIP archives use the real disk and the real clock. */
const zipNames = 'ZipFile ZipEntry ZipBuffer zipFiles createZipArchive createZipArchiveSync setMaxZipContentSize'.split(
  ' ',
);

const adapters: Readonly<Record<string, (program: Program, real: Untyped) => unknown>> = {
  fs: (program) => program.stateOf(fsOf),
  'fs/promises': (program) => program.stateOf(fsOf).promises,
  process: () => globalThis.process,
  console: () => globalThis.console,
  module: (program) => program.modules.Module,
  worker_threads: (_, real) => copyOf(real, { isMainThread: true, parentPort: null, threadId: 0, workerData: null }),
  inspector: (program, real) => withRefusals(program, 'inspector', real, ['open', 'Session']),
  'inspector/promises': (program, real) => withRefusals(program, 'inspector', real, ['open', 'Session']),
  wasi: (program, real) => withRefusals(program, 'wasi', real, ['WASI']),
  sqlite: (program, real) => withRefusals(program, 'sqlite', real, ['DatabaseSync', 'Database']),
  ffi: (program, real) => withRefusals(program, 'ffi', real, functionsOf(real)),
  zlib: (program, real) => withRefusals(program, 'zlib', real, zipNames),
  trace_events: (program, real) => withRefusals(program, 'trace_events', real, ['createTracing']),
  timers: (program, real) => withRefusals(program, 'timers', real, ['active', '_unrefActive', 'enroll']),
  v8: (program, real) =>
    copyOf(real, {
      promiseHooks: withRefusals(program, 'v8.promiseHooks', real.promiseHooks, functionsOf(real.promiseHooks)),
    }),
  tls: (program, real) => withFixedSettings(program, 'tls', real, /^(?:DEFAULT|CLIENT)_/),
  crypto: (program, real) => withFixedSettings(program, 'crypto', real, /^fips$/),
  http: httpOf,
  // Node reads `globalAgent` from this object itself.
  https: (_, real) => real,
};

/** Loads a built-in module outside the simulation, because it is shared by all runs. */
export const loadBuiltin = (id: string): unknown => (isBuiltin(id) ? runAs(undefined, () => builtin(id)) : undefined);

export function modulesOf(program: Program): Modules {
  const instances = new Map<string, unknown>();
  const provided: BuiltinProvider = (id) => {
    if (!isBuiltin(id)) return undefined;
    const name = id.replace('node:', '');
    return getOrInsert(instances, name, () => {
      const real = loadBuiltin(id);
      return adapters[name]?.(program, real) ?? copyOf(real);
    });
  };
  return new Modules(program, provided, program.launch.runner ?? { name: 'node' });
}
