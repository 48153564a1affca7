/**
 * Limits the reach of a program's changes to built-in objects, which all programs of a thread share. Otherwise a run
 * would depend on the runs before it, and a library that keeps its queue on `setTimeout` would connect two nodes.
 */
import { EventEmitter } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { Readable, Writable } from 'node:stream';
import type { Untyped } from '../../machine/running.ts';
import { provideGlobal } from './globals.ts';

/** Gives each incarnation its own copy of the globals on which libraries are known to keep state. */
export function installGlobalCopies(): void {
  for (const name of ['setTimeout', 'setInterval', 'setImmediate', 'Reflect'] as const) {
    const real: Untyped = globalThis[name];
    const members = Object.getOwnPropertyDescriptors(real);
    provideGlobal(name, () => Object.defineProperties(typeof real === 'function' ? real.bind(undefined) : {}, members));
  }
}

const classes = [
  ...[Object, Function, Array, String, Number, BigInt, Boolean, Symbol, RegExp, Date, Error, Promise, Map, Set, Buffer],
  ...[EventEmitter, Readable, Writable, net.Socket, net.Server],
  ...[http.Server, http.IncomingMessage, http.ServerResponse, http.ClientRequest],
];

const common: readonly object[] = [Math, JSON, ...classes.flatMap((each) => [each, each.prototype])];

/** Returns the function that undoes all later changes to some objects, by default the common built-in classes. */
export function saveSharedObjects(shared = common): () => void {
  const saved = shared.map((object) => [object, Object.getOwnPropertyDescriptors(object) as Untyped] as const);
  return () => {
    for (const [object, descriptors] of saved) {
      for (const name of Reflect.ownKeys(object)) {
        if (!Object.hasOwn(descriptors, name)) Reflect.deleteProperty(object, name);
      }
      for (const name of Reflect.ownKeys(descriptors)) {
        const [before, now] = [descriptors[name], Reflect.getOwnPropertyDescriptor(object, name)];
        // Redefining an unchanged property could make V8 discard optimized code.
        if (!Object.is(before.value, now?.value) || before.get !== now?.get)
          Reflect.defineProperty(object, name, before);
      }
    }
  };
}
