/** Runs each command twice in the simulator with one seed, and prints the outcomes as JSON. Needs --expose-gc. */
import { dirname } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { simulate } from '../../hosting/simulate.ts';
import { Machine } from '../../machine/incarnation.ts';
import { linksOf } from '../../machine/network/links.ts';
import { runAs } from '../../machine/running.ts';
import type { World } from '../../machine/world.ts';
import { Program } from '../programs/program.ts';

export interface Outcome {
  stdout: string;
  stderr: string;
  code: number | string;
  /** The simulated time of each write. */
  times: number[];
}

const { commands, env, input, seed } = JSON.parse(process.argv[2] as string);

const worlds: WeakRef<World>[] = [];

async function run([file, ...args]: [string, ...string[]]): Promise<Outcome> {
  const outcome: Outcome = { stdout: '', stderr: '', code: 0, times: [] };
  const main = (world: World) =>
    new Promise<number>((exited) => {
      worlds.push(runAs(undefined, () => new WeakRef(world)));
      const machine = new Machine(world, 'n1', '10.0.0.1');
      world.stateOf(linksOf).add(machine, []);
      const output = (fd: 1 | 2, bytes: Buffer): void => {
        outcome[fd === 1 ? 'stdout' : 'stderr'] += bytes;
        outcome.times.push(world.now);
      };
      const program = new Program(machine, { file, args, env, cwd: dirname(file), output, exited });
      program.after(0, () => {
        program.process.stdin.push(input);
        program.process.stdin.push(null);
      });
    });
  outcome.code = await simulate(seed, main).catch((error) => error.stack);
  return outcome;
}

const outcomes: Outcome[][] = [];
for (const command of commands) outcomes.push([await run(command), await run(command)]);
// Native objects release what they hold only after they have been collected themselves.
for (let round = 0; round < 3; round++) await setImmediate().then(() => globalThis.gc?.());
// A leak holds both runs of a command. One of V8's caches may hold a single run.
const retained = commands.filter((_: unknown, i: number) => worlds[2 * i]?.deref() && worlds[2 * i + 1]?.deref());
console.log(JSON.stringify({ outcomes, retained }));
