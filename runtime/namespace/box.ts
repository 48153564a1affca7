/** What a node's program runs in as a process of this machine: the namespaces of its pod, and folders of its own. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { DamagedFile, FileDamage } from '../../harness/fault.ts';
import type { ContainerPlan } from '../../harness/systems/container-system.ts';
import { RuntimeFailed } from '../failure.ts';
import { damageFileIn } from '../os/damage.ts';
import { startProgram } from '../os/program.ts';
import { type Command, runAsRoot } from '../os/root.ts';
import type { Attached } from '../os/shell.ts';
import type { Box, BoxState } from '../pods/box.ts';
import { filesBesideVolumes, filesToWrite, type PlannedFile } from '../third-party/planned-files.ts';
import { filesScript, type Volume } from './files.ts';
import { giveTo, identityOf } from './identity.ts';
import { ProcessLife } from './life.ts';
import type { Space } from './space.ts';

export interface ProcessOptions {
  /** Of the node. */
  readonly id: string;
  /** Of its pod. */
  readonly space: Space;
  /** The folder of the run. */
  readonly runFolder: string;
  readonly volumes: readonly Volume[];
  /** Further folders, which no damage concerns. */
  readonly mounts?: readonly Volume[];
  /** What the plan gives it. */
  readonly files?: ContainerPlan['files'] | undefined;
  /** Another program of the node, or one before, has put its files in their place. */
  readonly sharesFiles?: boolean;
  readonly command: Command;
  /** Besides that of this process. */
  readonly environment?: Readonly<Record<string, string>> | undefined;
  /** `name` or `uid:gid`. */
  readonly user?: string | undefined;
  /** That of this process where it is left out. */
  readonly workingFolder?: string | undefined;
}

/** As `env` takes them. */
const variablesOf = (environment: Readonly<Record<string, string>>): Command =>
  Object.entries(environment).map(([name, value]) => `${name}=${value}`);

export class ProcessBox implements Box {
  readonly #options: ProcessOptions;
  #prefix: Command = [];
  #life: ProcessLife | undefined;
  #begin: () => void = () => {};

  constructor(options: ProcessOptions) {
    this.#options = options;
  }

  async create(): Promise<void> {
    const { id, space, runFolder, volumes, mounts = [], user } = this.#options;
    const identity = await identityOf(user);
    this.#prefix = [...identity.prefix, 'env', ...variablesOf(identity.environment)];
    if (this.#options.sharesFiles) return;
    for (const { source } of volumes) {
      // By another program: a disk that is to fail may hang.
      await runAsRoot('mkdir', '-p', source);
      await giveTo(identity, source);
    }
    const files = filesBesideVolumes(this.#plan).map((path, index) => ({
      source: join(runFolder, `${id}-file${index + 1}`),
      path,
    }));
    for (const { source } of files) {
      await writeFile(source, '');
      await giveTo(identity, source);
    }
    await space.shell.run(filesScript(runFolder, [...volumes, ...mounts], files));
  }

  attach(line: (line: string) => void): Promise<Attached> {
    const { space, command, environment = {}, workingFolder = process.cwd() } = this.#options;
    const ended = new Promise<void>((resolve, reject) => {
      this.#begin = () => {
        const enter = (each: Command): Command => space.enter(each);
        // Variables are for the program alone: what starts it is none of their business.
        const started = [...this.#prefix, ...variablesOf(environment), ...command];
        const life = new ProcessLife(enter, workingFolder, started, line);
        this.#life = life;
        life.code.then(() => resolve(), reject);
      };
    });
    return Promise.resolve({ write() {}, ended });
  }

  async start(): Promise<void> {
    for (const file of filesToWrite(this.#plan, this.#life === undefined)) await this.#write(file);
    this.#begin();
  }

  async kill(): Promise<void> {
    await this.#life?.kill();
  }

  wait(): Promise<number> {
    return this.#life?.code ?? Promise.resolve(0);
  }

  async pause(): Promise<void> {
    await this.#life?.pause();
  }

  async resume(): Promise<void> {
    await this.#life?.resume();
  }

  state(): Promise<BoxState> {
    const running = this.#life !== undefined && !this.#life.over;
    const paused = running && this.#life?.paused === true;
    return Promise.resolve({ running, paused, words: paused ? 'paused' : running ? 'running' : 'down' });
  }

  async limitCpu(percent: number): Promise<void> {
    await this.#life?.slow(percent);
  }

  /** Whether the program has loaded a library of that name; undefined where it does not run. */
  async hasLoaded(library: string): Promise<boolean | undefined> {
    return this.#life?.maps(library);
  }

  get #plan(): Pick<ContainerPlan, 'files' | 'volumes'> {
    const { files = {}, volumes } = this.#options;
    return { files, volumes: volumes.map(({ folder }) => folder) };
  }

  /** As the node's user, and where the node sees it: a link that it has made leads nowhere else. */
  async #write({ path, text, secret }: PlannedFile): Promise<void> {
    const script = `mkdir -p -- "\${1%/*}/" && cat > "$1"${secret ? ' && chmod 600 -- "$1"' : ''}`;
    const said: string[] = [];
    const command = this.#options.space.enter([...this.#prefix, 'bash', '-c', script, 'ftest', path]);
    const program = startProgram(command, (line) => said.push(line));
    program.write(text);
    program.end();
    if ((await program.code) !== 0)
      throw new RuntimeFailed(`the file ${path} of ${this.#options.id} could not be written: ${said.join(' ')}`);
  }

  damage(fault: FileDamage): Promise<DamagedFile | undefined> {
    return damageFileIn(this.#options.volumes, this.#options.id, fault);
  }
}
