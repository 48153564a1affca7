/** Web storage. Node keeps one `sessionStorage` for the whole thread, which would connect the nodes. */
import { refuse } from '../../machine/escapes.ts';
import type { Untyped } from '../../machine/running.ts';
import { provideGlobal } from '../programs/globals.ts';

function sessionStorageOf(): object {
  const items = new Map<string | symbol, string>();
  const methods = {
    __proto__: (globalThis as Untyped).Storage.prototype,
    get length(): number {
      return items.size;
    },
    key: (index: number) => [...items.keys()][index] ?? null,
    getItem: (key: unknown) => items.get(String(key)) ?? null,
    setItem: (key: unknown, value: unknown) => void items.set(String(key), String(value)),
    removeItem: (key: unknown) => void items.delete(String(key)),
    clear: () => items.clear(),
  };
  // Each item is also a property.
  return new Proxy(Object.create(methods), {
    get: (target, key) => (key in target ? target[key] : items.get(key)),
    set: (_, key, value) => Boolean(items.set(key, String(value))),
    has: (target, key) => key in target || items.has(key),
    deleteProperty: (_, key) => items.delete(key) || true,
    ownKeys: () => [...items.keys()],
    getOwnPropertyDescriptor: (_, key) =>
      items.has(key) ? { value: items.get(key), writable: true, enumerable: true, configurable: true } : undefined,
  });
}

export function installWebStorage(): void {
  if ('sessionStorage' in globalThis) provideGlobal('sessionStorage', sessionStorageOf);
  // Libraries test for `localStorage` when they load. It has a value only if ftest itself got --localstorage-file.
  const local = Object.getOwnPropertyDescriptor(globalThis, 'localStorage');
  if (local === undefined) return;
  provideGlobal(
    'localStorage',
    (incarnation) => (local.value ?? local.get?.call(globalThis)) && refuse(incarnation, 'used localStorage'),
  );
}
