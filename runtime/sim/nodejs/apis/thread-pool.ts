/** Work that Node or V8 does on other threads. Its result is delivered as an event, at a time that the seed decides. */

import crypto from 'node:crypto';
import { packageLoader } from '../../../../harness/systems/peer-packages.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import { patch, runAs, type Untyped } from '../../machine/running.ts';

/** Starts real work outside the simulation, and waits for it while simulated time stands still. */
export function offload<Result>(incarnation: Incarnation, start: () => Promise<Result>): Promise<Result> {
  const work = runAs(undefined, () => new Promise<void>((resolve) => setImmediate(resolve)).then(start));
  incarnation.world.waitFor(work);
  return new Promise((resolve) => incarnation.complete(() => resolve(work)));
}

function installCrypto(): void {
  const names = 'pbkdf2 scrypt hkdf argon2 sign verify generatePrime checkPrime diffieHellman encapsulate decapsulate';
  for (const name of names.split(' ').filter((each) => each in crypto)) {
    const real = patch(crypto, name, (incarnation, ...args) => {
      if (typeof args.at(-1) !== 'function') return real(...args);
      const callback = args.pop();
      const results: unknown[] = [];
      let finish = (): void => {};
      const done = new Promise<void>((resolve) => {
        finish = resolve;
      });
      runAs(undefined, () => real(...args, (...values: unknown[]) => results.push(...values) && finish()));
      incarnation.world.waitFor(done);
      return incarnation.complete(() => callback(...results));
    });
  }
  const subtle = Object.getPrototypeOf(crypto.webcrypto.subtle);
  for (const name of Object.getOwnPropertyNames(subtle).filter((each) => each !== 'constructor')) {
    const real = patch(subtle, name, function (incarnation, ...args) {
      // It starts at once, because it must copy its arguments before the caller can change them.
      const work = real.apply(this, args);
      work.catch(() => {});
      return offload(incarnation, () => work);
    });
  }
}

/** Compiled modules by the hash of their bytes. They are immutable, so all runs share them. */
const compiled = new Map<string, unknown>();

function installWebAssembly(): void {
  const { WebAssembly: wasm } = globalThis as Untyped;
  const { Module, Instance } = wasm;
  const compile = (source: Untyped): unknown => {
    const bytes = new Uint8Array(source.buffer ?? source, source.byteOffset, source.byteLength);
    const hash = crypto.createHash('sha1').update(bytes).digest('hex');
    if (!compiled.has(hash)) compiled.set(hash, new Module(bytes));
    return compiled.get(hash);
  };
  patch(wasm, 'Module', (_, source) => compile(source));
  patch(wasm, 'compile', async (_, source) => compile(source));
  patch(wasm, 'instantiate', async (_, source, imports) => {
    if (source instanceof Module) return new Instance(source, imports);
    const module = compile(source);
    return { module, instance: new Instance(module, imports) };
  });
  for (const name of ['compile', 'instantiate']) {
    patch(wasm, `${name}Streaming`, async (_, response, imports) =>
      wasm[name](await (await response).arrayBuffer(), imports),
    );
  }
}

export function installThreadPool(): void {
  patch(packageLoader, 'load', offload);
  installCrypto();
  installWebAssembly();
}
