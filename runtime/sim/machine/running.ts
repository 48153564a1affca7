/**
 * Tracks whose code is running, and routes Node's APIs accordingly. An event runs with all of its ticks and microtasks
 * before the next one starts, so a plain variable identifies the incarnation.
 */
import type { Incarnation } from './incarnation.ts';

/** `incarnation` is undefined while the thread runs code outside the simulation. */
export const running: { incarnation: Incarnation | undefined } = { incarnation: undefined };

/** Runs synchronous code as another incarnation, or outside the simulation. The code must not start asynchronous work. */
export function runAs<Result>(incarnation: Incarnation | undefined, work: () => Result): Result {
  const before = running.incarnation;
  running.incarnation = incarnation;
  try {
    return work();
  } finally {
    running.incarnation = before;
  }
}

// biome-ignore lint/suspicious/noExplicitAny: Node's private objects and its overloaded functions have no usable types.
export type Untyped = any;

type Simulated = (this: Untyped, incarnation: Incarnation, ...args: Untyped[]) => unknown;

/** Replaces a function for simulated code, and returns the real one, which all other code keeps using. */
export function patch(owner: Untyped, name: string | symbol, simulated: Simulated): Untyped {
  const real = owner[name];
  if (typeof real !== 'function') throw new TypeError(`${String(name)} is not a function`);
  function patched(this: unknown, ...args: unknown[]): unknown {
    const { incarnation } = running;
    if (incarnation !== undefined) return simulated.call(this, incarnation, ...args);
    return new.target === undefined ? real.apply(this, args) : Reflect.construct(real, args);
  }
  // This keeps the name, the prototype of a class, and the symbols that `util.promisify` reads.
  const { prototype, arguments: _arguments, caller: _caller, ...members } = Object.getOwnPropertyDescriptors(real);
  Object.defineProperties(patched, members);
  if (prototype !== undefined) patched.prototype = prototype.value;
  const enumerable = Object.getOwnPropertyDescriptor(owner, name)?.enumerable ?? false;
  Object.defineProperty(owner, name, { value: patched, configurable: true, writable: true, enumerable });
  return real;
}

/** Like `patch`, for a property whose value depends on the incarnation. If that is undefined, the real one is used. */
export function patchValue(owner: object, name: string, simulated: (incarnation: Incarnation) => unknown): void {
  let real = Object.getOwnPropertyDescriptor(owner, name);
  Object.defineProperty(owner, name, {
    configurable: true,
    enumerable: real?.enumerable ?? false,
    get() {
      const { incarnation } = running;
      return (incarnation && simulated(incarnation)) ?? real?.get?.call(this) ?? real?.value;
    },
    set(value) {
      real = { value };
    },
  });
}
