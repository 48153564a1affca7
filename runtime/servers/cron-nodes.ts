/** Runs a target's cron commands on demand. Each copy has a machine of its own, which is not a member of the cluster. */

import { stripVTControlCharacters } from 'node:util';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import { cronNodeOf } from '../../harness/systems/background-work.ts';
import type { NodePlan } from '../../harness/systems/server-definition.ts';
import { truncate } from '../../history/display.ts';
import type { Sandbox } from '../pods/sandbox.ts';

/** One run of a cron command. */
export interface CronRun {
  /** The sender of its statements, such as `sweep1`. It is not one of the cluster's `nodes`. */
  readonly node: string;
  /** Resolves with undefined for exit code 0, and otherwise with a clause that has the code and the last line of output. */
  readonly ended: Promise<string | undefined>;
  /** Resolves once the run has ended. */
  kill(): Promise<void>;
}

/** The commands in the target's `cron`. */
export interface CronCommands {
  /** Throws outside the simulator, and if that copy is still running. */
  start(name: string, copy: 0 | 1): CronRun;
}

const lineLengthMax = 200;
/** The frames of a stack trace may follow it. */
const errorLine = /^\S*(?:error|exception)\b|^fatal\b/i;

/** Returns a plan that runs a command with the variables, files, and working folder of a node's plan. */
export function cronPlanOf(plan: NodePlan, command: readonly string[]): NodePlan {
  const { entrypoint: _entrypoint, processes: _processes, initialize: _initialize, ...shared } = plan;
  return { ...shared, command, restartCommand: command };
}

export class CronNodes implements CronCommands {
  readonly #sandboxes = new Map<string, Sandbox>();
  readonly #running = new Set<string>();
  readonly #log: (node: string, line: string) => void;

  constructor(log: (node: string, line: string) => void) {
    this.#log = log;
  }

  /** Prepares both copies of a command, without starting them. */
  async add(name: string, sandboxOf: (node: string) => Promise<Sandbox>): Promise<void> {
    for (const node of [cronNodeOf(name, 0), cronNodeOf(name, 1)]) {
      const sandbox = await sandboxOf(node);
      await sandbox.create();
      this.#sandboxes.set(node, sandbox);
    }
  }

  start(name: string, copy: 0 | 1): CronRun {
    const node = cronNodeOf(name, copy);
    const sandbox = this.#sandboxes.get(node);
    if (sandbox === undefined) throw new Error(`this run has no cron command named ${name}`);
    if (this.#running.has(node)) throw new Error(`${node} is still running`);
    this.#running.add(node);
    let lastLine = '';
    let hasEnded = false;
    const onLine = (line: string): void => {
      this.#log(node, line);
      if (errorLine.test(line) || !errorLine.test(lastLine)) lastLine = line.trim() || lastLine;
    };
    const started = sandbox.attach(onLine).then(() => sandbox.start());
    const ended = started.then(async () => {
      const code = await sandbox.wait();
      hasEnded = true;
      this.#running.delete(node);
      return code === 0 ? undefined : describeExit(code, lastLine);
    });
    const kill = async (): Promise<void> => {
      await started;
      // The sandbox may already belong to a later run.
      if (!hasEnded) await sandbox.kill();
      await ended;
    };
    return { node, ended, kill };
  }
}

function describeExit(code: number, lastLine: string): string {
  const output = truncate(maskSecrets(stripVTControlCharacters(lastLine)), lineLengthMax);
  return output === '' ? `exited with code ${code}` : `exited with code ${code}: ${output}`;
}
