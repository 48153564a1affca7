/** Finds the test commands in a stack's containers and executes them. workloads/test-commands.ts schedules them. */

import { setTimeout as sleep } from 'node:timers/promises';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { commandKinds, type TestCommand } from '../../../harness/generators/generator.ts';
import type { Completion, Invocation } from '../../../harness/run/interfaces.ts';
import { maskSecrets } from '../../../harness/secrets/secrets.ts';
import { SpecError } from '../../../harness/spec/spec.ts';
import { isLoadCommand } from '../../../harness/systems/command-selection.ts';
import type { PodNode } from '../../pods/node.ts';
import { linesOf } from '../docker/attached.ts';
import { dockerRequest } from '../docker/engine.ts';
import { podProgramFolder } from '../docker/images.ts';
import { runOnce } from '../docker/run-once.ts';
import { eachFile } from '../docker/tar.ts';
import type { FoundCommand } from './final-checks.ts';
import type { RunningStack } from './running-stack.ts';
import { outputEnvironment } from './sdk-output.ts';
import type { StackContainer } from './stack.ts';

const commandsFolder = '/opt/antithesis/test/v1';
const setupTimeoutMs = 300_000;
const outputLinesMax = 20;
const notExecutable = 'it is not executable: run chmod +x on it';

/** Docker cannot kill a command. This script kills every process that has the marker in its environment. */
const killScript = `for round in 1 2 3; do for process in /proc/[0-9]*; do
  while IFS= read -r -d '' entry; do [[ $entry == "$1" ]] && kill -9 "\${process#/proc/}"; done < "$process/environ"
done; done 2> /dev/null; true`;

const setupAdvice = `call the SDK's setup_complete, or let an entrypoint run: echo '{"antithesis_setup":{"status":"complete"}}' >> "$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"`;

export class CommandRunner {
  /** Includes the commands that cannot run. */
  all: readonly FoundCommand[] = [];
  /** The commands that can run. */
  commands: readonly TestCommand[] = [];
  readonly #stack: RunningStack;
  readonly #succeeded = new Set<string>();
  /** For each running command, a function that kills it and waits for its end. */
  readonly #running = new Set<() => Promise<unknown>>();
  #count = 0;

  constructor(stack: RunningStack) {
    this.#stack = stack;
  }

  hasSucceeded({ name }: TestCommand): boolean {
    return this.#succeeded.has(name);
  }

  async findCommands(): Promise<void> {
    this.all = (await Promise.all(this.#stack.stack.containers.map((each) => this.#find(each)))).flat();
    this.commands = this.all.filter(({ obstacle }) => obstacle === undefined);
  }

  /** Checks that the commands can drive a run, and waits until the stack reports that its setup is complete. */
  async prepareLoad(signal: AbortSignal): Promise<void> {
    const { options, output } = this.#stack;
    const broken = this.all.find(({ obstacle }) => obstacle === notExecutable);
    if (broken !== undefined) {
      throw SpecError.invalidDefinition(
        `the test command ${broken.name} in ${broken.node} is not executable: run chmod +x on it`,
      );
    }
    if (!this.commands.some(isLoadCommand)) {
      throw SpecError.missingValue(
        `no container has a driver or an anytime_ command in ${commandsFolder}/TEMPLATE/: add one, or use --service, --client, and --workload`,
      );
    }
    const deadlineMs = performance.now() + setupTimeoutMs;
    await output.readAll();
    if (output.log.isSetUp) return;
    options.announce(
      `test commands start when a service reports that its setup is complete. If none does, ${setupAdvice}\n`,
    );
    options.announce('waiting for a service to report setup_complete\n', () => !output.log.isSetUp);
    while (!output.log.isSetUp) {
      if (performance.now() > deadlineMs) {
        const problem = `no service reported setup_complete within ${setupTimeoutMs / 1000} s: ${setupAdvice}`;
        throw new RuntimeFailed([problem, ...output.remarks].join('\n'));
      }
      await sleep(100, undefined, { signal });
    }
  }

  async #find({ id: node, isNode }: StackContainer): Promise<readonly FoundCommand[]> {
    const reading = this.#stack.containerOf(node).getArchive({ path: `${commandsFolder}/.` });
    const archive = await dockerRequest(
      `read the test commands of ${node}`,
      reading.catch((error) => (error.statusCode === 404 ? undefined : Promise.reject(error))),
    );
    return (archive === undefined ? [] : await eachFile(archive)).flatMap(({ name: path, type, mode = 0 }) => {
      const [, name, template = '', file = ''] = /^(?:\.\/)?(([^/]+)\/([^/]+))$/.exec(path) ?? [];
      const kind = commandKinds.find((each) => file.startsWith(`${each}_`));
      if (name === undefined || kind === undefined || type === 'directory' || template.startsWith('helper_')) return [];
      const command = { name, template, kind, node };
      if (type === 'file' && (mode & 0o111) === 0) return { ...command, obstacle: notExecutable };
      return isNode ? command : { ...command, obstacle: `${node} is a one-shot service or a sidecar` };
    });
  }

  /**
   * Runs the command that an op names, and kills it at the op's timeout. The completion is `ok` for exit code 0, `fail`
   * for another code or if the command could not start, and `info` if it or its container was killed.
   */
  async run({ process, f: name, timeoutMs }: Invocation, node: PodNode): Promise<Completion> {
    const { kind } = this.commands.find((each) => each.name === name)!;
    // The interpreter does not wait for commands that have timed out to die.
    if (kind === 'eventually' || kind === 'finally') await this.killAll();
    const folder = `.command-${++this.#count}`;
    const marker = `FTEST_COMMAND=${this.#count}`;
    let isKilled = false;
    const execution = this.#execute(name, node, folder, marker, () => isKilled);
    let killing: Promise<unknown> | undefined;
    const kill = (): Promise<unknown> => {
      isKilled = true;
      killing ??= this.#killUntil(execution, node, marker);
      return killing;
    };
    const timer = setTimeout(kill, timeoutMs).unref();
    this.#running.add(kill);
    try {
      const outcome = await execution;
      if (outcome.type === 'ok') this.#succeeded.add(name);
      return { process, ...outcome };
    } finally {
      clearTimeout(timer);
      this.#running.delete(kill);
    }
  }

  async killAll(): Promise<void> {
    await Promise.all([...this.#running].map((kill) => kill()));
  }

  async #execute(
    name: string,
    node: PodNode,
    folder: string,
    marker: string,
    isKilled: () => boolean,
  ): Promise<Omit<Completion, 'process'>> {
    const { options, output } = this.#stack;
    const container = this.#stack.containerOf(node.id);
    const startedAt = async (): Promise<string | undefined> => {
      const { State } = await dockerRequest(`inspect ${node.id}`, container.inspect());
      return State.Running ? State.StartedAt : undefined;
    };
    const incarnation = await startedAt();
    await output.open(folder, { node: node.id, command: name });
    try {
      const Env = [marker, ...Object.entries(outputEnvironment(folder)).map((pair) => pair.join('='))];
      const exec = await container.exec({
        Cmd: [`${commandsFolder}/${name}`],
        Env,
        AttachStdout: true,
        AttachStderr: true,
      });
      const tail: string[] = [];
      await linesOf(options.docker, await exec.start({ hijack: true }), (line) => {
        options.observer.log(node.id, `${name}: ${line}`);
        if (tail.push(maskSecrets(line).slice(0, 1000)) > outputLinesMax) tail.shift();
      });
      let state = await exec.inspect();
      // A command may close its output before it exits.
      for (; state.Running; state = await exec.inspect()) await sleep(50);
      const { ExitCode: exitCode } = state;
      if (exitCode === 0) return { type: 'ok', value: null };
      // Docker may notice a command's death before its container's.
      await sleep(250);
      if (isKilled() || !node.up || incarnation !== (await startedAt())) return killed;
      // Docker reports a pause that began just before the start as a failure of the command.
      if (tail.some((line) => /^OCI runtime exec failed.*paused/.test(line))) return notStarted;
      return { type: 'fail', value: { exitCode, output: tail }, error: `exit code ${exitCode}` };
    } catch (error) {
      const { statusCode } = error as { readonly statusCode?: number };
      // The container is paused or stopped, or it has stopped and Docker has forgotten the command.
      if (statusCode === 409) return notStarted;
      if (statusCode === 404 || incarnation !== (await startedAt())) return killed;
      throw error;
    } finally {
      await output.close(folder);
    }
  }

  /** Repeats the kill, because the command may not have started yet and its container may be paused or down. */
  async #killUntil(execution: Promise<unknown>, { id }: PodNode, marker: string): Promise<void> {
    const { docker, podImage } = this.#stack.options;
    const ended = execution.catch(() => {}).then(() => true);
    for (let attempt = 0; attempt < 10; attempt++) {
      await runOnce(docker, {
        Image: podImage,
        Cmd: [`${podProgramFolder}/bash`, '-c', killScript, 'kill', marker],
        HostConfig: {
          PidMode: `container:${this.#stack.containerOf(id).id}`,
          CapAdd: ['KILL', 'SYS_PTRACE', 'DAC_READ_SEARCH'],
        },
      }).catch(() => {});
      if (await Promise.race([ended, sleep(1000, false, { ref: false })])) return;
    }
  }
}

const killed = { type: 'info', value: null, error: 'killed' } as const;
const notStarted = { type: 'fail', value: null, error: 'not-started' } as const;
