/**
 * Gives each incarnation its own copy of Node's fetch, which keeps its connections and its timers in module state. The
 * copy is evaluated from the source that Node has embedded.
 */
import { compileFunction } from 'node:vm';
import type { Incarnation } from '../../machine/incarnation.ts';
import type { Untyped } from '../../machine/running.ts';
import { globalsOf, provideGlobal } from '../programs/globals.ts';
import { binding, builtin } from './bindings.ts';

const name = 'internal/deps/undici/undici';

const exported = 'fetch FormData Headers Request Response WebSocket CloseEvent ErrorEvent EventSource'.split(' ');

let evaluate: Untyped;

export function undiciOf(incarnation: Incarnation): Untyped {
  const parameters = ['exports', 'require', 'module', 'globalThis'];
  evaluate ??= compileFunction(binding('natives')[name], parameters, { filename: `node:${name}` });
  const module = { exports: {} };
  evaluate(module.exports, builtin, module, incarnation.stateOf(globalsOf).proxy);
  return module.exports;
}

export function installFetch(): void {
  if (typeof binding('natives')[name] !== 'string') throw new TypeError(`the source of ${name} is missing`);
  // A program that only mentions `fetch` should not pay for loading it.
  provideGlobal('fetch', (incarnation) => {
    return async function fetch(input: unknown, init?: unknown): Promise<unknown> {
      return incarnation.stateOf(undiciOf).fetch(input, init);
    };
  });
  for (const each of exported.slice(1).filter((global) => global in globalThis)) {
    provideGlobal(each, (incarnation) => incarnation.stateOf(undiciOf)[each]);
  }
}
