/**
 * Lets an unprivileged user run the namespace runtime as root of a user namespace, which can own networks. A process
 * can enter one only at startup, so ftest re-executes itself in a new user and network namespace. From there it can
 * reach the nodes, but nothing else.
 */
import { spawn } from 'node:child_process';
import { exitCodeOf } from '../../os/program.ts';
import { isRoot } from '../../os/root.ts';
import { missingNamespacePrerequisite } from './prerequisites.ts';

const command = [
  ...['unshare', '--user', '--map-root-user', '--net', '--'],
  ...['setpriv', '--pdeathsig', 'KILL', '--'],
  process.execPath,
] as const;

const forwarded = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Re-executes this program as root of a user namespace and resolves with its exit code. Resolves with undefined if this
 * process is already root or namespaces are unavailable.
 */
export async function reexecInUserNamespace(): Promise<number | undefined> {
  if (isRoot() || missingNamespacePrerequisite() !== undefined) return undefined;
  const [program, ...args] = [...command, ...process.execArgv, ...process.argv.slice(1)];
  // Use a new session, so that the child gets each Ctrl-C only once, forwarded from here.
  const child = spawn(program as string, args, { stdio: 'inherit', detached: true });
  const listeners = forwarded.map((signal) => [signal, () => void child.kill(signal)] as const);
  for (const [signal, listener] of listeners) process.on(signal, listener);
  try {
    return await new Promise<number>((resolve, reject) => {
      child.on('error', reject);
      child.on('close', (code, signal) => resolve(exitCodeOf(code, signal)));
    });
  } finally {
    for (const [signal, listener] of listeners) process.off(signal, listener);
  }
}
