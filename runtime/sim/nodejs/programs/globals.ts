/**
 * Gives each incarnation its own global variables. All code runs in one realm, so that `instanceof` works as it does in
 * Node. A global that some program sets becomes an accessor, which returns the value of the running incarnation.
 */
import type { Incarnation } from '../../machine/incarnation.ts';
import { running, type Untyped } from '../../machine/running.ts';

const realGlobal: Untyped = globalThis;

type Provider = (incarnation: Incarnation) => unknown;

/** The globals that every incarnation creates for itself when it first reads them. */
const providers = new Map<string, Provider>();

/** The original descriptor of each global that is currently an accessor. */
const originals = new Map<string, PropertyDescriptor | undefined>();

/** The symbols under which Vitest and Jest keep the state of `expect`, which scenarios call. */
const expectSymbols = /matchers-object$|^expect-global$/;

interface Globals {
  readonly variables: Record<string | symbol, unknown>;
  /** The incarnation's `globalThis`. */
  readonly proxy: object;
}

export function globalsOf(): Globals {
  const variables: Globals['variables'] = Object.create(null);
  // Other symbols are not inherited, because libraries such as undici keep process-wide state under them.
  const inherits = (name: string | symbol): boolean =>
    typeof name === 'string'
      ? !originals.has(name) || originals.get(name) !== undefined
      : name === Symbol.toStringTag || expectSymbols.test(name.description ?? '');
  const define = (name: string | symbol, descriptor: PropertyDescriptor): boolean => {
    if (typeof name === 'string') isolate(name);
    return Reflect.defineProperty(variables, name, descriptor);
  };
  const proxy = new Proxy(variables, {
    get: (_, name) => (name in variables || !inherits(name) ? variables[name] : realGlobal[name]),
    has: (_, name) => name in variables || (inherits(name) && name in realGlobal),
    set: (_, name, value) =>
      name in variables ? Reflect.set(variables, name, value) : define(name, dataDescriptorOf(value)),
    defineProperty: (_, name, descriptor) => define(name, descriptor),
    ownKeys: () => [
      ...new Set([...Object.getOwnPropertyNames(realGlobal).filter(inherits), ...Reflect.ownKeys(variables)]),
    ],
    getOwnPropertyDescriptor(_, name) {
      if (name in variables || !inherits(name)) return Reflect.getOwnPropertyDescriptor(variables, name);
      const real = Reflect.getOwnPropertyDescriptor(realGlobal, name);
      return real && { ...real, configurable: true };
    },
  });
  return { variables, proxy };
}

const dataDescriptorOf = (value: unknown): PropertyDescriptor => ({
  value,
  writable: true,
  configurable: true,
  enumerable: true,
});

export function provideGlobal(name: string, provider: Provider): void {
  providers.set(name, provider);
}

/** Turns a global into an accessor until the run ends. */
function isolate(name: string): void {
  const original = Object.getOwnPropertyDescriptor(realGlobal, name);
  if (originals.has(name) || original?.configurable === false) return;
  originals.set(name, original);
  const provider = providers.get(name);
  let outsideValue = original?.value;
  Object.defineProperty(realGlobal, name, {
    configurable: true,
    enumerable: original?.enumerable ?? false,
    get() {
      const { incarnation } = running;
      const variables = incarnation?.stateOf(globalsOf).variables;
      if (variables !== undefined && name in variables) return variables[name];
      const provided = incarnation && provider && incarnation.stateOf(provider);
      return provided ?? outsideValue ?? original?.get?.call(realGlobal);
    },
    set(value) {
      if (running.incarnation === undefined) outsideValue = value;
      else running.incarnation.stateOf(globalsOf).variables[name] = value;
    },
  });
}

/** Separates the globals for one run, and returns the function that restores them. */
export function isolateGlobals(): () => void {
  const proxyOf: Provider = (incarnation) => incarnation.stateOf(globalsOf).proxy;
  provideGlobal('globalThis', proxyOf);
  provideGlobal('global', proxyOf);
  for (const name of providers.keys()) isolate(name);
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
