/** Runs a node's program as a local process inside its pod's namespaces, with private folders. */

import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import type { DamagedFile, FileDamage } from '../../../harness/spec/fault.ts';
import type { NodePlan } from '../../../harness/systems/server-definition.ts';
import { damageFileIn, type Volume } from '../../os/damage.ts';
import { startProgram } from '../../os/program.ts';
import { asRoot, type Command, runAsRoot } from '../../os/root.ts';
import type { Attached } from '../../os/shell.ts';
import type { Sandbox, SandboxState } from '../../pods/sandbox.ts';
import { filesOutsideVolumes, filesToWrite, type PlannedFile } from '../../servers/planned-files.ts';
import { filesScript } from './files.ts';
import { chownTo, identityOf } from './identity.ts';
import { ProcessIncarnation } from './incarnation.ts';
import type { Namespaces } from './namespaces.ts';

export interface ProcessOptions {
  /** The node's id. */
  readonly id: string;
  /** The namespaces of the node's pod. */
  readonly namespaces: Namespaces;
  readonly runFolder: string;
  readonly volumes: readonly Volume[];
  /** Additional mounts, which file damage does not affect. */
  readonly mounts?: readonly Volume[];
  /** The files to write for the node. */
  readonly files?: NodePlan['files'] | undefined;
  /** Whether another of the node's programs, or an earlier version, has already set up the mounts. */
  readonly sharesFiles?: boolean;
  readonly command: Command;
  /** Variables to add to this process's environment. */
  readonly environment?: Readonly<Record<string, string>> | undefined;
  /** `name` or `uid:gid`. */
  readonly user?: string | undefined;
  /** Default: this process's working folder. */
  readonly workingFolder?: string | undefined;
}

/** Formats variables as arguments for `env`. */
const variablesOf = (environment: Readonly<Record<string, string>>): Command =>
  Object.entries(environment).map(([name, value]) => `${name}=${value}`);

export class ProcessSandbox implements Sandbox {
  readonly #options: ProcessOptions;
  #prefix: Command = [];
  #incarnation: ProcessIncarnation | undefined;
  #spawn: () => void = () => {};

  constructor(options: ProcessOptions) {
    this.#options = options;
  }

  async create(): Promise<void> {
    const { id, namespaces, runFolder, volumes, mounts = [], user } = this.#options;
    const identity = await identityOf(user);
    this.#prefix = [...identity.prefix, 'env', ...variablesOf(identity.environment)];
    if (this.#options.sharesFiles) return;
    for (const { source } of volumes) {
      // Use a child process, because a faulty disk may hang.
      await runAsRoot('mkdir', '-p', source);
      await chownTo(identity, source);
    }
    const files = filesOutsideVolumes(this.#plan).map((path, index) => ({
      source: join(runFolder, `${id}-file${index + 1}`),
      path,
    }));
    for (const { source } of files) {
      await writeFile(source, '');
      await chownTo(identity, source);
    }
    await namespaces.shell.run(filesScript(runFolder, [...volumes, ...mounts], files));
  }

  attach(onLine: (line: string) => void): Promise<Attached> {
    const { namespaces, command, environment = {}, workingFolder = process.cwd() } = this.#options;
    const ended = new Promise<void>((resolve, reject) => {
      this.#spawn = () => {
        const enter = (each: Command): Command => namespaces.enter(each);
        // Set the variables last, so that they affect only the program and not its wrappers.
        const fullCommand = [...this.#prefix, ...variablesOf(environment), ...command];
        const incarnation = new ProcessIncarnation(enter, workingFolder, fullCommand, onLine);
        this.#incarnation = incarnation;
        incarnation.code.then(() => resolve(), reject);
      };
    });
    return Promise.resolve({ write() {}, ended });
  }

  async start(): Promise<void> {
    for (const file of filesToWrite(this.#plan, this.#incarnation === undefined)) await this.#write(file);
    this.#spawn();
  }

  async kill(): Promise<void> {
    await this.#incarnation?.kill();
  }

  async terminate(): Promise<void> {
    await this.#incarnation?.terminate();
  }

  wait(): Promise<number> {
    return this.#incarnation?.code ?? Promise.resolve(0);
  }

  async pause(): Promise<void> {
    await this.#incarnation?.pause();
  }

  async resume(): Promise<void> {
    await this.#incarnation?.resume();
  }

  state(): Promise<SandboxState> {
    const running = this.#incarnation !== undefined && !this.#incarnation.hasExited;
    const paused = running && this.#incarnation?.paused === true;
    return Promise.resolve({ running, paused, summary: paused ? 'paused' : running ? 'running' : 'down' });
  }

  async limitCpu(percent: number): Promise<void> {
    await this.#incarnation?.slow(percent);
  }

  /** Whether the program has loaded a library. Undefined if it is not running. */
  async hasLoaded(library: string): Promise<boolean | undefined> {
    return this.#incarnation?.hasMapped(library);
  }

  /** Runs tar in a folder of the node, as the node's user. Extracts `archive` if it is given, and otherwise creates one. */
  async tar(folder: string, archive?: Buffer): Promise<Buffer> {
    const action = archive === undefined ? ['-cf', '-', '.'] : ['-xpmf', '-', '--no-same-owner'];
    const { command, options } = asRoot(
      this.#options.namespaces.enter([...this.#prefix, 'tar', '-C', folder, ...action]),
    );
    const [program = '', ...args] = command;
    const done = promisify(execFile)(program, args, { ...options, encoding: 'buffer', maxBuffer: 2 ** 30 });
    done.child.stdin?.on('error', () => {}).end(archive);
    const { stdout } = await done.catch((error: Error) => {
      throw new RuntimeFailed(`could not copy ${folder} on ${this.#options.id}: ${error.message}`);
    });
    return stdout;
  }

  get #plan(): Pick<NodePlan, 'files' | 'volumes'> {
    const { files = {}, volumes } = this.#options;
    return { files, volumes: volumes.map(({ folder }) => folder) };
  }

  /**
   * Writes a file as the node's user and inside its mount namespace, so that the node's symlinks grant no extra access.
   */
  async #write({ path, text, secret }: PlannedFile): Promise<void> {
    const script = `mkdir -p -- "\${1%/*}/" && cat > "$1"${secret ? ' && chmod 600 -- "$1"' : ''}`;
    const output: string[] = [];
    const command = this.#options.namespaces.enter([...this.#prefix, 'bash', '-c', script, 'ftest', path]);
    const program = startProgram(command, (line) => output.push(line));
    program.write(text);
    program.end();
    if ((await program.code) !== 0)
      throw new RuntimeFailed(`could not write ${path} on ${this.#options.id}: ${output.join(' ')}`);
  }

  damage(fault: FileDamage): Promise<DamagedFile | undefined> {
    return damageFileIn(this.#options.volumes, this.#options.id, fault);
  }
}
