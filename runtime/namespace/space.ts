/**
 * Namespaces of this machine's kernel: a network, processes, a host name, and mounts of their own. They belong to a
 * shell, and end with it, as do all processes in them. The shell ends with its stdin; if this process is killed, the
 * kernel ends it even if it is busy.
 */
import { RuntimeFailed } from '../failure.ts';
import { type Program, startProgram } from '../os/program.ts';
import type { Command } from '../os/root.ts';
import { Shell } from '../os/shell.ts';

const ownerCommand: Command = [
  ...['setpriv', '--pdeathsig', 'KILL', '--'],
  ...['unshare', '--pid', '--fork', '--kill-child', '--mount-proc', '--net', '--uts', '--', 'bash'],
];

export class Space {
  readonly shell: Shell;
  /** In whose network namespace `ip` may put a link. */
  readonly pid: number;
  readonly #owner: Program;

  private constructor(shell: Shell, pid: number, owner: Program) {
    this.shell = shell;
    this.pid = pid;
    this.#owner = owner;
  }

  static async open(): Promise<Space> {
    const said: string[] = [];
    let owner: Program | undefined;
    const shell = await Shell.open((line) => {
      owner = startProgram(ownerCommand, (words) => {
        said.push(words);
        line(words);
      });
      return Promise.resolve(owner);
    });
    const { pid, end } = owner as Program;
    try {
      // Once it answers, they are there.
      await shell.run('ip link set lo up');
    } catch (error) {
      end();
      throw new RuntimeFailed(`no namespaces can be made here: ${said[0] ?? (error as Error).message}`);
    }
    return new Space(shell, pid as number, owner as Program);
  }

  /** What runs a command in the network, with the processes and files of these namespaces. */
  enter(command: Command): Command {
    return ['nsenter', ...this.#options, `--mount=/proc/${this.pid}/ns/mnt`, '--', ...command];
  }

  /** The same, with the files of this machine. */
  enterNetwork(command: Command): Command {
    return ['nsenter', ...this.#options, '--', ...command];
  }

  /** Ends all that runs in them; resolves when nothing does. */
  async close(): Promise<void> {
    this.#owner.end();
    await this.#owner.ended;
  }

  get #options(): Command {
    const of = (name: string): string => `/proc/${this.pid}/ns/${name}`;
    return [`--pid=${of('pid_for_children')}`, `--net=${of('net')}`, `--uts=${of('uts')}`];
  }
}
