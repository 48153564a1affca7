/** Prints the public members that a simulated program lacks, and the functions that it gets unchanged from Node. */
import { EventEmitter } from 'node:events';
import { createRequire } from 'node:module';
import { Machine } from '../incarnation.ts';
import { Program } from '../programs/program.ts';
import type { Untyped } from '../running.ts';
import { simulate } from '../simulate.ts';

const modules = 'fs fs/promises process os v8 dns dns/promises module perf_hooks worker_threads child_process'.split(
  ' ',
);

/** Returns each member by its full name, without calling getters. */
async function membersOf(load: Untyped): Promise<Map<string, unknown>> {
  const FileHandle = await load('fs/promises').open(process.execPath.replace(/[^/]*$/, ''));
  const owners = { ...Object.fromEntries(modules.map((name) => [name, load(name)])), performance, FileHandle };
  const members = new Map<string, unknown>();
  for (const [owner, object] of Object.entries(owners)) {
    for (
      let each = object;
      each && ![Object.prototype, Function.prototype].includes(each);
      each = Object.getPrototypeOf(each)
    ) {
      if (each === EventEmitter.prototype || each === EventTarget.prototype) break;
      for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(each))) {
        if (!/^(?:_|constructor$)/.test(name) && !members.has(`${owner}.${name}`))
          members.set(`${owner}.${name}`, value);
      }
    }
  }
  await FileHandle.close();
  return members;
}

const real = await membersOf(createRequire(import.meta.url));
let simulated = new Map<string, unknown>();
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
        output() {},
        exited,
      });
    }),
);
// Node 20 and 22 copy the methods of EventEmitter into some classes.
const names = [...real.keys()].filter((name) => !Object.hasOwn(EventEmitter.prototype, name.replace(/.*\./, '')));
const unchanged = names.filter(
  (name) => typeof real.get(name) === 'function' && real.get(name) === simulated.get(name),
);
console.log(JSON.stringify({ missing: names.filter((name) => !simulated.has(name)), unchanged }));
