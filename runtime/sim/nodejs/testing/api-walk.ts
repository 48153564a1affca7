/** Prints the public members that a simulated program lacks, and the functions, objects, and getters that it gets unchanged from Node. */
import { EventEmitter } from 'node:events';
import { createRequire, isBuiltin } from 'node:module';
import { dirname } from 'node:path';
import { simulate } from '../../hosting/simulate.ts';
import { Machine } from '../../machine/incarnation.ts';
import type { Untyped } from '../../machine/running.ts';
import { Program } from '../programs/program.ts';

const modules =
  `fs fs/promises process os v8 dns dns/promises module perf_hooks worker_threads child_process crypto timers
  timers/promises net tls http https http2 dgram zlib tty vm cluster async_hooks diagnostics_channel inspector
  inspector/promises wasi trace_events sqlite ffi`
    .split(/\s+/)
    .filter((name) => isBuiltin(`node:${name}`));

const bases: unknown[] = [Object.prototype, Function.prototype, EventEmitter.prototype, EventTarget.prototype];

/** Returns each member by its full name. A getter of a primitive value represents that value. */
async function membersOf(load: Untyped): Promise<Map<string, unknown>> {
  const folder = dirname(process.execPath);
  const [FileHandle, Dir] = [await load('fs/promises').open(folder), load('fs').opendirSync(folder)];
  const { navigator, sessionStorage, Temporal, WebAssembly } = globalThis as Untyped;
  const owners = {
    ...Object.fromEntries(modules.map((name) => [name, load(`node:${name}`)])),
    ...{ globalThis, performance, navigator, sessionStorage, Atomics, WebAssembly, AbortSignal, FileHandle, Dir },
    ...{ webcrypto: crypto, subtle: crypto.subtle, 'Temporal.Now': Temporal?.Now },
    ...{ scheduler: load('timers/promises').scheduler, locks: load('worker_threads').locks },
  };
  const members = new Map<string, unknown>();
  for (const [owner, object] of Object.entries<Untyped>(owners)) {
    for (let each = object; each && !bases.includes(each); each = Object.getPrototypeOf(each)) {
      for (const name of Object.getOwnPropertyNames(each)) {
        if (/^(?:_|(?:constructor|prototype|arguments|caller)$)/.test(name) || members.has(`${owner}.${name}`))
          continue;
        const value = object[name];
        members.set(
          `${owner}.${name}`,
          Object(value) === value ? value : Object.getOwnPropertyDescriptor(each, name)?.get,
        );
      }
    }
  }
  await FileHandle.close();
  Dir.closeSync();
  return members;
}

const real = await membersOf(createRequire(import.meta.url));
let simulated = new Map<string, unknown>();
const output: Buffer[] = [];
await simulate(
  1,
  (world) =>
    new Promise<number>((exited) => {
      const main = async ({ modules }: Program): Promise<void> => {
        simulated = await membersOf(modules.requireOf('/main.js'));
      };
      new Program(new Machine(world, 'n1', '10.0.0.1'), {
        file: '/main.js',
        args: [],
        env: {},
        cwd: '/',
        main,
        output: (_, bytes) => void output.push(bytes),
        exited,
      });
    }),
);
if (simulated.size === 0) throw new Error(`the walk failed in the simulator: ${output.join('')}`);
// Node 20 and 22 copy the methods of EventEmitter into some classes.
const names = [...real.keys()].filter((name) => !Object.hasOwn(EventEmitter.prototype, name.replace(/.*\./, '')));
const unchanged = names.filter((name) => real.get(name) !== undefined && real.get(name) === simulated.get(name));
console.log(JSON.stringify({ missing: names.filter((name) => !simulated.has(name)), unchanged }));
