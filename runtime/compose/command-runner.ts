/** Finds the test commands in a stack's containers and executes them. workloads/test-commands.ts schedules them. */

import { setTimeout as sleep } from 'node:timers/promises';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { commandKinds, type TestCommand } from '../../harness/generators/generator.ts';
import type { Announce, Completion, Invocation } from '../../harness/run/interfaces.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import { isLoadCommand } from '../../harness/systems/command-selection.ts';
import type { Observer } from '../cluster/observer.ts';
import type { PodNode } from '../pods/node.ts';
import type { FoundCommand } from './final-checks.ts';
import type { SdkOutput } from './sdk-output.ts';
import type { Stack, StackContainer } from './stack.ts';

export const commandsFolder = '/opt/antithesis/test/v1';
const setupTimeoutMs = 300_000;
const outputLinesMax = 20;
const notExecutable = 'it is not executable: run chmod +x on it';

const setupAdvice = `call the SDK's setup_complete, or let an entrypoint run: echo '{"antithesis_setup":{"status":"complete"}}' >> "$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"`;

export interface CommandFile {
  /** Relative to `commandsFolder`. */
  readonly name: string;
  readonly isExecutable: boolean;
}

export interface CommandRequest {
  /** The container. */
  readonly id: string;
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  onLine(line: string): void;
}

/** An exit code, unless the container was killed meanwhile, or was down or paused before. */
export type CommandEnding = number | 'killed' | 'not-started';

export interface RunningCommand {
  readonly ended: Promise<CommandEnding>;
  kill(): Promise<unknown>;
}

/** A runtime's access to the commands in containers. */
export interface CommandHost {
  filesOf(id: string): Promise<readonly CommandFile[]>;
  start(request: CommandRequest): RunningCommand;
}

export interface CommandContext {
  readonly stack: Stack;
  readonly commands: CommandHost;
  /** Available once the stack has started. */
  readonly output: SdkOutput;
  readonly observer: Observer;
  readonly announce: Announce;
}

export class CommandRunner {
  /** Includes the commands that cannot run. */
  all: readonly FoundCommand[] = [];
  /** The commands that can run. */
  commands: readonly TestCommand[] = [];
  readonly #context: CommandContext;
  readonly #succeeded = new Set<string>();
  /** For each running command, a function that kills it and waits for its end. */
  readonly #running = new Set<() => Promise<unknown>>();
  #count = 0;

  constructor(context: CommandContext) {
    this.#context = context;
  }

  hasSucceeded({ name }: TestCommand): boolean {
    return this.#succeeded.has(name);
  }

  async findCommands(): Promise<void> {
    this.all = (await Promise.all(this.#context.stack.containers.map((each) => this.#find(each)))).flat();
    this.commands = this.all.filter(({ obstacle }) => obstacle === undefined);
  }

  /** Checks that the commands can drive a run, and waits until the stack reports that its setup is complete. */
  async prepareLoad(signal: AbortSignal): Promise<void> {
    const { announce, output } = this.#context;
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
    announce(`test commands start when a service reports that its setup is complete. If none does, ${setupAdvice}\n`);
    announce('waiting for a service to report setup_complete\n', () => !output.log.isSetUp);
    while (!output.log.isSetUp) {
      if (performance.now() > deadlineMs) {
        const problem = `no service reported setup_complete within ${setupTimeoutMs / 1000} s: ${setupAdvice}`;
        throw new RuntimeFailed([problem, ...output.remarks].join('\n'));
      }
      await sleep(100, undefined, { signal });
    }
  }

  async #find({ id: node, isNode }: StackContainer): Promise<readonly FoundCommand[]> {
    return (await this.#context.commands.filesOf(node)).flatMap(({ name, isExecutable }) => {
      const [, template = '', file = ''] = /^([^/]+)\/([^/]+)$/.exec(name) ?? [];
      const kind = commandKinds.find((each) => file.startsWith(`${each}_`));
      if (kind === undefined || template.startsWith('helper_')) return [];
      const command = { name, template, kind, node };
      if (!isExecutable) return { ...command, obstacle: notExecutable };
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
    const tail: string[] = [];
    const starting = this.#start(name, node, folder, tail);
    let killing: Promise<unknown> | undefined;
    const kill = (): Promise<unknown> => {
      // The op itself reports a failure to start.
      killing ??= starting.then(
        (command) => command.kill(),
        () => {},
      );
      return killing;
    };
    const timer = setTimeout(kill, timeoutMs).unref();
    this.#running.add(kill);
    try {
      const ending = await (await starting).ended;
      if (ending === 'not-started') return { process, ...notStarted };
      if (ending === 0) {
        this.#succeeded.add(name);
        return { process, type: 'ok', value: null };
      }
      if (ending === 'killed' || killing !== undefined || !node.up) return { process, ...killed };
      return { process, type: 'fail', value: { exitCode: ending, output: tail }, error: `exit code ${ending}` };
    } finally {
      clearTimeout(timer);
      this.#running.delete(kill);
      await this.#context.output.close(folder);
    }
  }

  async killAll(): Promise<void> {
    await Promise.all([...this.#running].map((kill) => kill()));
  }

  async #start(name: string, { id }: PodNode, folder: string, tail: string[]): Promise<RunningCommand> {
    const { commands, output, observer } = this.#context;
    await output.open(folder, { node: id, command: name });
    return commands.start({
      id,
      command: [`${commandsFolder}/${name}`],
      environment: output.environmentOf(folder),
      onLine(line) {
        observer.log(id, `${name}: ${line}`);
        if (tail.push(maskSecrets(line).slice(0, 1000)) > outputLinesMax) tail.shift();
      },
    });
  }
}

const killed = { type: 'info', value: null, error: 'killed' } as const;
const notStarted = { type: 'fail', value: null, error: 'not-started' } as const;
