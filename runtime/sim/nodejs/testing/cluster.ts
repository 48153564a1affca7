/** Runs small programs on simulated machines, for the tests of faults. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll } from 'vitest';
import { nsPerMs } from '../../../../history/time-units.ts';
import { launchOf } from '../../hosting/servers/launch.ts';
import { simulate } from '../../hosting/simulate.ts';
import { Machine } from '../../machine/incarnation.ts';
import { type Links, linksOf } from '../../machine/network/links.ts';
import { runAs } from '../../machine/running.ts';
import type { World } from '../../machine/world.ts';
import { diskOf } from '../fs/machine-disk.ts';
import { type Launch, Program } from '../programs/program.ts';

export class TestNode {
  readonly machine: Machine;
  /** The output of its programs, with the simulated time of each line. */
  readonly lines: string[] = [];
  readonly timesMs: number[] = [];
  program!: Program;
  readonly #folder: string;

  constructor(world: World, number: number, folder: string) {
    this.machine = new Machine(world, `n${number}`, `10.0.0.${number}`);
    this.#folder = folder;
    world.stateOf(linksOf).add(this.machine, []);
    this.disk.addVolume('/data');
    this.disk.onPowerFailure.add(() => this.kill());
  }

  get disk() {
    return diskOf(this.machine);
  }

  /** Runs the source of `main` as a CommonJS file, so it cannot use variables from outside. Resolves with the exit code. */
  run(main: (...args: never[]) => unknown, ...args: unknown[]): Promise<number> {
    const source = `(${main})(...${JSON.stringify(args)})`;
    const file = join(this.#folder, `program-${createHash('sha1').update(source).digest('hex')}.cjs`);
    runAs(undefined, () => existsSync(file) || writeFileSync(file, source));
    return this.launch({ file, args: [], env: {}, cwd: '/data' });
  }

  launch(launch: Omit<Launch, 'output' | 'exited'>): Promise<number> {
    const output = (_: number, bytes: Buffer): void => {
      this.lines.push(String(bytes).trimEnd());
      this.timesMs.push(this.machine.world.now / nsPerMs);
    };
    return new Promise((exited) => {
      this.program = new Program(this.machine, { ...launch, output, exited });
    });
  }

  /** Like `run`, for a program that keeps running. */
  start(main: (...args: never[]) => unknown, ...args: unknown[]): void {
    void this.run(main, ...args);
  }

  kill(): void {
    this.program.signal('SIGKILL');
  }

  losePower(): Promise<void> {
    return this.disk.failPower(async () => this.kill());
  }
}

export interface Cluster {
  readonly n1: TestNode;
  readonly n2: TestNode;
  readonly links: Links;
  /** Waits until the simulation is this old. */
  until(ms: number): Promise<void>;
}

/**
 * Returns a function that runs a scenario as the harness and resolves with the cluster. Assert afterwards, because
 * `expect` keeps its state in globals that a simulation hides.
 */
export function useCluster() {
  const folder = mkdtempSync(join(tmpdir(), 'ftest-programs-'));
  afterAll(() => rmSync(folder, { recursive: true }));
  const inCluster = (scenario: (cluster: Cluster) => Promise<unknown>, seed = 1): Promise<Cluster> =>
    simulate(seed, async (world) => {
      const cluster: Cluster = {
        n1: new TestNode(world, 1, folder),
        n2: new TestNode(world, 2, folder),
        links: world.stateOf(linksOf),
        until: (ms) => new Promise((resolve) => world.at(ms * nsPerMs, world.harness, resolve)),
      };
      await scenario(cluster);
      return cluster;
    });
  let projects = 0;
  /** Writes a project, and returns the lines that a command prints in it. */
  const outputOf = async (command: string, files: Record<string, string>, environment = {}): Promise<string[]> => {
    const workingFolder = join(folder, `project-${++projects}`);
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(workingFolder, name)), { recursive: true });
      writeFileSync(join(workingFolder, name), text);
    }
    const launch = launchOf('n1', { command: command.split(' '), workingFolder, environment });
    return (await inCluster(({ n1 }) => n1.launch(launch))).n1.lines;
  };
  return { inCluster, outputOf, folder };
}
