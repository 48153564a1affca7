/**
 * Gives each incarnation its own global variables. All code runs in one realm, so that `instanceof` works as it does in
 * Node. A global that some program sets becomes an accessor, which returns the value of the running incarnation.
 */
import type { Incarnation } from '../incarnation.ts';
import { running, type Untyped } from '../running.ts';

const realGlobal: Untyped = globalThis;

type Provider = (incarnation: Incarnation) => unknown;

/** The globals that every incarnation creates for itself when it first reads them. */
const providers = new Map<string, Provider>();

/** The original descriptor of each global that is currently an accessor. */
const originals = new Map<string, PropertyDescriptor | undefined>();

interface Globals {
  readonly own: Record<string | symbol, unknown>;
  /** The incarnation's `globalThis`. */
  readonly proxy: object;
}

export function globalsOf(): Globals {
  const own: Globals['own'] = Object.create(null);
  // Symbols are not inherited, because libraries such as undici keep process-wide state under them.
  const inherits = (name: string | symbol): boolean =>
    typeof name === 'string' ? !originals.has(name) || originals.get(name) !== undefined : name === Symbol.toStringTag;
  const define = (name: string | symbol, descriptor: PropertyDescriptor): boolean => {
    if (typeof name === 'string') separate(name);
    return Reflect.defineProperty(own, name, descriptor);
  };
  const proxy = new Proxy(own, {
    get: (_, name) => (name in own || !inherits(name) ? own[name] : realGlobal[name]),
    has: (_, name) => name in own || (inherits(name) && name in realGlobal),
    set: (_, name, value) => (name in own ? Reflect.set(own, name, value) : define(name, variable(value))),
    defineProperty: (_, name, descriptor) => define(name, descriptor),
    ownKeys: () => [...new Set([...Object.getOwnPropertyNames(realGlobal).filter(inherits), ...Reflect.ownKeys(own)])],
    getOwnPropertyDescriptor(_, name) {
      if (name in own || !inherits(name)) return Reflect.getOwnPropertyDescriptor(own, name);
      const real = Reflect.getOwnPropertyDescriptor(realGlobal, name);
      return real && { ...real, configurable: true };
    },
  });
  return { own, proxy };
}

const variable = (value: unknown): PropertyDescriptor => ({
  value,
  writable: true,
  configurable: true,
  enumerable: true,
});

export function provideGlobal(name: string, provider: Provider): void {
  providers.set(name, provider);
}

/** Turns a global into an accessor until the run ends. */
function separate(name: string): void {
  const original = Object.getOwnPropertyDescriptor(realGlobal, name);
  if (originals.has(name) || original?.configurable === false) return;
  originals.set(name, original);
  const provider = providers.get(name);
  let outside = original?.value;
  Object.defineProperty(realGlobal, name, {
    configurable: true,
    enumerable: original?.enumerable ?? false,
    get() {
      const { incarnation } = running;
      const own = incarnation?.stateOf(globalsOf).own;
      if (own !== undefined && name in own) return own[name];
      const provided = incarnation && provider && incarnation.stateOf(provider);
      return provided ?? outside ?? original?.get?.call(realGlobal);
    },
    set(value) {
      if (running.incarnation === undefined) outside = value;
      else running.incarnation.stateOf(globalsOf).own[name] = value;
    },
  });
}

/** Separates the globals for one run, and returns the function that restores them. */
export function separateGlobals(): () => void {
  const proxyOf: Provider = (incarnation) => incarnation.stateOf(globalsOf).proxy;
  provideGlobal('globalThis', proxyOf);
  provideGlobal('global', proxyOf);
  for (const name of providers.keys()) separate(name);
  // An assignment to an undeclared variable does not pass through `globalThis`, but it consults the prototype.
  const prototype = Object.getPrototypeOf(realGlobal);
  const trap = new Proxy(prototype, {
    set(target, name, value, receiver) {
      const { incarnation } = running;
      if (incarnation === undefined || receiver !== realGlobal) return Reflect.set(target, name, value, receiver);
      return Reflect.set(incarnation.stateOf(globalsOf).proxy, name, value);
    },
  });
  Object.setPrototypeOf(realGlobal, trap);
  return () => {
    Object.setPrototypeOf(realGlobal, prototype);
    for (const [name, original] of originals) {
      if (original === undefined) delete realGlobal[name];
      else Object.defineProperty(realGlobal, name, original);
    }
    originals.clear();
  };
}
