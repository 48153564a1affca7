/**
 * Jest evaluates modules in a context with its own `process`, `require`, and globals, which the simulator cannot patch. This file
 * runs in that sandbox, and loads ftest outside it. It is bundled as CommonJS, and must import nothing else of ftest.
 */

import { runInThisContext } from 'node:vm';
import { builtFile } from '../engine/built-file.ts';
import type * as Outside from './outside-jest.ts';

/** `runInThisContext` always means Node's main context. */
const mainGlobal: typeof globalThis = runInThisContext('globalThis');

/** The globals through which a scenario sees time, randomness, and the network. */
const simulatedGlobals = [
  ...'fetch FormData Headers Request Response WebSocket CloseEvent ErrorEvent EventSource'.split(' '),
  ...'setTimeout setInterval setImmediate clearTimeout clearInterval clearImmediate queueMicrotask'.split(' '),
  ...'Date Math performance crypto console WeakRef'.split(' '),
];

const sharedMark = Symbol.for('ftest.sharesGlobals');

function requireInMain(file: URL): unknown {
  const { createRequire } = mainGlobal.process.getBuiltinModule('node:module');
  const { fileURLToPath } = mainGlobal.process.getBuiltinModule('node:url');
  return createRequire(file.href)(fileURLToPath(file.href));
}

/** Gives the sandbox the simulator's globals while simulated code runs. All other code keeps Jest's, including its mocks. */
function shareGlobals({ isSimulating }: typeof Outside): void {
  if (!Reflect.defineProperty(globalThis, sharedMark, { value: Symbol() })) return;
  for (const name of simulatedGlobals.filter((each) => each in mainGlobal)) {
    let own: unknown = Reflect.get(globalThis, name);
    Object.defineProperty(globalThis, name, {
      configurable: true,
      get: () => (isSimulating() ? Reflect.get(mainGlobal, name) : own),
      set(value) {
        own = value;
      },
    });
  }
}

export function loadOutside(): typeof Outside {
  const outside = requireInMain(builtFile('test-runners/outside-jest.js')) as typeof Outside;
  if (mainGlobal.Object !== Object) shareGlobals(outside);
  return outside;
}

/** Returns the result of `require('ftest')`, with or without a sandbox. */
export function loadLibrary(): unknown {
  if (mainGlobal.Object !== Object) loadOutside();
  return requireInMain(builtFile('index.js'));
}

/** Copies plain objects and arrays into the sandbox, because `toStrictEqual` compares their prototypes. */
export function intoSandbox<Value>(value: Value): Value {
  if (Array.isArray(value)) return Array.from(value, intoSandbox) as Value;
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== mainGlobal.Object.prototype)
    return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, intoSandbox(each)])) as Value;
}
