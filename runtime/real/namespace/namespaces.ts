/**
 * A set of network, PID, UTS, and mount namespaces. A shell owns them, and they end with it, along with all their
 * processes. The shell exits when its stdin closes. If this process is killed, the kernel kills the shell even if it is
 * busy.
 */
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { type Program, startProgram } from '../../os/program.ts';
import type { Command } from '../../os/root.ts';
import { openShell, type Shell } from '../../os/shell.ts';

const ownerCommand: Command = [
  ...['setpriv', '--pdeathsig', 'KILL', '--'],
  ...['unshare', '--pid', '--fork', '--kill-child', '--mount-proc', '--net', '--uts', '--', 'bash'],
];

export interface Namespaces {
  readonly shell: Shell;
  /** The pid by which `ip` can refer to the network namespace. */
  readonly pid: number;
  /** Wraps a command so that it runs in all of these namespaces. */
  enter(command: Command): Command;
  /** Like `enter`, but keeps this machine's mounts. */
  enterNetwork(command: Command): Command;
  /** Kills all processes in the namespaces and waits for them to exit. */
  close(): Promise<void>;
}

export async function openNamespaces(): Promise<Namespaces> {
  let firstLine: string | undefined;
  let owner: Program | undefined;
  const shell = await openShell(async (onLine) => {
    owner = startProgram(ownerCommand, (line) => {
      firstLine ??= line;
      onLine(line);
    });
    return owner;
  });
  const { pid, end, ended } = owner as Program;
  // The namespaces exist once the shell responds.
  await shell.run('ip link set lo up').catch((error: Error) => {
    end();
    throw new RuntimeFailed(`cannot create namespaces: ${firstLine ?? error.message}`);
  });
  const folder = `/proc/${pid}/ns`;
  const nsenter = ['nsenter', `--pid=${folder}/pid_for_children`, `--net=${folder}/net`, `--uts=${folder}/uts`];
  return {
    shell,
    pid: pid as number,
    enter: (command) => [...nsenter, `--mount=${folder}/mnt`, '--', ...command],
    enterNetwork: (command) => [...nsenter, '--', ...command],
    close() {
      end();
      return ended;
    },
  };
}
