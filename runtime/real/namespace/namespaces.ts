/**
 * A set of network, PID, UTS, and mount namespaces. A shell owns them, and they end with it, along with all their
 * processes. The shell exits when its stdin closes. If this process is killed, the kernel kills the shell even if it is
 * busy.
 */
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { type Program, startProgram } from '../os/program.ts';
import type { Command } from '../os/root.ts';
import { Shell } from '../os/shell.ts';

const ownerCommand: Command = [
  ...['setpriv', '--pdeathsig', 'KILL', '--'],
  ...['unshare', '--pid', '--fork', '--kill-child', '--mount-proc', '--net', '--uts', '--', 'bash'],
];

export class Namespaces {
  readonly shell: Shell;
  /** The pid by which `ip` can refer to the network namespace. */
  readonly pid: number;
  readonly #owner: Program;

  private constructor(shell: Shell, pid: number, owner: Program) {
    this.shell = shell;
    this.pid = pid;
    this.#owner = owner;
  }

  static async open(): Promise<Namespaces> {
    const output: string[] = [];
    let owner: Program | undefined;
    const shell = await Shell.open((line) => {
      owner = startProgram(ownerCommand, (text) => {
        output.push(text);
        line(text);
      });
      return Promise.resolve(owner);
    });
    const { pid, end } = owner as Program;
    try {
      // The namespaces exist once the shell responds.
      await shell.run('ip link set lo up');
    } catch (error) {
      end();
      throw new RuntimeFailed(`cannot create namespaces: ${output[0] ?? (error as Error).message}`);
    }
    return new Namespaces(shell, pid as number, owner as Program);
  }

  /** Wraps a command so that it runs in all of these namespaces. */
  enter(command: Command): Command {
    return ['nsenter', ...this.#options, `--mount=/proc/${this.pid}/ns/mnt`, '--', ...command];
  }

  /** Like `enter`, but keeps this machine's mounts. */
  enterNetwork(command: Command): Command {
    return ['nsenter', ...this.#options, '--', ...command];
  }

  /** Kills all processes in the namespaces and waits for them to exit. */
  async close(): Promise<void> {
    this.#owner.end();
    await this.#owner.ended;
  }

  get #options(): Command {
    const of = (name: string): string => `/proc/${this.pid}/ns/${name}`;
    return [`--pid=${of('pid_for_children')}`, `--net=${of('net')}`, `--uts=${of('uts')}`];
  }
}
