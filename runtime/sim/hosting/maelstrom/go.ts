/**
 * Runs a Go module that was built for `GOOS=js`. Its runtime has one thread, and gets time, randomness, and files from
 * JavaScript, so it is deterministic on the simulated APIs.
 */
import { sha256Of } from '../../../../harness/support/hashes.ts';
import type { Untyped } from '../../machine/running.ts';
import { countAsLoaded } from '../../nodejs/programs/modules.ts';
import type { Program } from '../../nodejs/programs/program.ts';
import type { SimulatedCommand } from './command.ts';

/** How long a write to stdout or stderr blocks its goroutine. Other goroutines run in the meantime. */
const writeNs = { min: 2000, max: 20_000 };

/** Returns the entry point that all incarnations of a run share. */
export function goMain(file: string, { bytes, support }: NonNullable<SimulatedCommand['go']>) {
  const sha256 = sha256Of(bytes);
  let module: unknown;
  return async (program: Program): Promise<void> => {
    const { launch, process } = program as Untyped;
    const global: Untyped = globalThis;
    const require = program.modules.requireOf(file) as Untyped;
    countAsLoaded(program.world, file, sha256);
    global.fs = withFastOutput(require('node:fs'), program);
    global.path = require('node:path');
    require(support);
    const go = Object.assign(new global.Go(), { argv: [file, ...launch.args], env: launch.env, exit: process.exit });
    module ??= new global.WebAssembly.Module(bytes);
    process.on('exit', (code: number) => {
      if (code !== 0 || go.exited) return;
      // The event with id 0 makes Go report the deadlock, with the stack of each goroutine.
      go._pendingEvent = { id: 0 };
      go._resume();
    });
    await go.run(new global.WebAssembly.Instance(module, go.importObject));
  };
}

/** Go writes only asynchronously. At the latency of the thread pool, its log would limit a node's throughput. */
function withFastOutput(fs: Untyped, program: Program): unknown {
  const write = (fd: number, ...args: Untyped[]): void => {
    if (fd !== 1 && fd !== 2) return void fs.write(fd, ...args);
    const callback = args.pop();
    const count = fs.writeSync(fd, ...args);
    program.complete(() => callback(null, count), program.timing.between(writeNs.min, writeNs.max));
  };
  return { ...fs, write };
}
