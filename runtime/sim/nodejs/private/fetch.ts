/**
 * Gives each incarnation its own copy of Node's fetch, which keeps its connections and its timers in module state. The
 * copy is evaluated from the source that Node has embedded.
 *
 * A new copy is slow until V8 has seen it at work, so the clients of all driven runs on a thread share one. Each has its own
 * connections, without the timeouts that need the shared timers.
 */
import { compileFunction } from 'node:vm';
import type { Incarnation } from '../../machine/incarnation.ts';
import type { Untyped } from '../../machine/running.ts';
import { globalsOf, provideGlobal } from '../programs/globals.ts';
import { saveSharedObjects } from '../programs/shared-objects.ts';
import { binding, builtin } from './bindings.ts';

const name = 'internal/deps/undici/undici';

const classesOfFetch = ['FormData', 'Headers', 'Request', 'Response'];

/** These are never shared, because WebSocket keeps random bytes in module state. */
const classesOfStreams = ['WebSocket', 'CloseEvent', 'ErrorEvent', 'EventSource'];

const dispatcherKey = Symbol.for('undici.globalDispatcher.1');

const [major, minor = 0] = (process.versions.undici ?? '').split('.').map(Number);

/** Earlier releases also use the shared timers for idle connections, and later ones do not read `dispatcherKey`. */
export const canBeShared = major === 7 || (major === 6 && minor >= 21);

interface SharedCopy {
  readonly undici: Untyped;
  readonly Agent: new (options: object) => unknown;
}

let compiled: Untyped;
let sharedCopy: SharedCopy | undefined;

function evaluate(globals: object): Untyped {
  const parameters = ['exports', 'require', 'module', 'globalThis'];
  compiled ??= compileFunction(binding('natives')[name], parameters, { filename: `node:${name}` });
  const module = { exports: {} };
  compiled(module.exports, builtin, module, globals);
  return module.exports;
}

export const undiciOf = (incarnation: Incarnation): Untyped => evaluate(incarnation.stateOf(globalsOf).proxy);

/** Once it has loaded, the copy sees the globals of the incarnation that calls it. */
function evaluateSharedCopy(): SharedCopy {
  const own: Untyped = {};
  // While it loads, it must find no dispatcher. It then creates one, which reveals the class.
  const get = (_: object, key: string | symbol): unknown =>
    key === dispatcherKey && !(key in own) ? undefined : Reflect.get(globalThis, key);
  const undici = evaluate(new Proxy(own, { get }));
  return { undici, Agent: own[dispatcherKey].constructor };
}

function sharedUndiciOf(incarnation: Incarnation): Untyped {
  sharedCopy ??= evaluateSharedCopy();
  const { undici, Agent } = sharedCopy;
  const { variables } = incarnation.stateOf(globalsOf);
  const dispatcher = new Agent({ headersTimeout: 0, bodyTimeout: 0, connect: { timeout: 0 } });
  variables[dispatcherKey] ??= dispatcher;
  incarnation.onEnd(saveSharedObjects(classesOfFetch.flatMap((each) => [undici[each], undici[each].prototype])));
  incarnation.onEnd(() => {
    // Another dispatcher may have started the copy's timers.
    if (variables[dispatcherKey] !== dispatcher) sharedCopy = undefined;
  });
  return undici;
}

function copyForFetch(incarnation: Incarnation): Untyped {
  const { harness, sharesClientFetch } = incarnation.world;
  return incarnation.stateOf(canBeShared && sharesClientFetch && incarnation === harness ? sharedUndiciOf : undiciOf);
}

export function installFetch(): void {
  if (typeof binding('natives')[name] !== 'string') throw new TypeError(`the source of ${name} is missing`);
  // A program that only mentions `fetch` should not pay for loading it.
  provideGlobal('fetch', (incarnation) => {
    return async function fetch(input: unknown, init?: unknown): Promise<unknown> {
      return copyForFetch(incarnation).fetch(input, init);
    };
  });
  const exists = (global: string): boolean => global in globalThis;
  for (const each of classesOfFetch.filter(exists))
    provideGlobal(each, (incarnation) => copyForFetch(incarnation)[each]);
  for (const each of classesOfStreams.filter(exists))
    provideGlobal(each, (incarnation) => incarnation.stateOf(undiciOf)[each]);
}
