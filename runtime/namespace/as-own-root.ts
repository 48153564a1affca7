/**
 * Who is not root of this machine can be root of a user namespace, and of networks that belong to it. A process enters one
 * only as it starts: so ftest is started again, as it was, in such a namespace and a network of its own. It reaches the
 * nodes from there, and nothing beyond them.
 */
import { spawn } from 'node:child_process';
import { exitCodeOf } from '../os/program.ts';
import { isRoot } from '../os/root.ts';
import { lackOfNamespaces } from './missing.ts';

const command = [
  ...['unshare', '--user', '--map-root-user', '--net', '--'],
  ...['setpriv', '--pdeathsig', 'KILL', '--'],
  process.execPath,
] as const;

const forwarded = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Resolves with the exit code of this program, run again by its own root; undefined where root runs it already, or cannot
 * be had.
 */
export async function runAsOwnRoot(): Promise<number | undefined> {
  if (isRoot() || lackOfNamespaces() !== undefined) return undefined;
  const [program, ...args] = [...command, ...process.execArgv, ...process.argv.slice(1)];
  // In a session of its own: of a Ctrl-C it hears from here, and only once.
  const again = spawn(program as string, args, { stdio: 'inherit', detached: true });
  const listeners = forwarded.map((signal) => [signal, () => void again.kill(signal)] as const);
  for (const [signal, listener] of listeners) process.on(signal, listener);
  try {
    return await new Promise<number>((resolve, reject) => {
      again.on('error', reject);
      again.on('close', (code, signal) => resolve(exitCodeOf(code, signal)));
    });
  } finally {
    for (const [signal, listener] of listeners) process.off(signal, listener);
  }
}
