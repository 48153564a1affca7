/**
 * Root privileges, which are needed only to create and enter namespaces. Under sudo, the nodes and all output files
 * belong to the invoking user: this process keeps root only as its real uid, and passes it to the children that need
 * it. Without sudo, the user can be root of a user namespace if the kernel allows it; see as-own-root.ts.
 */
import { execFile } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { promisify } from 'node:util';

export type Command = readonly string[];

export const isRoot = (): boolean => process.getuid?.() === 0;

/** The prefix that runs a command as root of a new user namespace. */
export const inUserNamespace: Command = ['unshare', '--user', '--map-root-user', '--'];

interface RootCommand {
  readonly command: Command;
  /** Options for spawning the child process. */
  readonly options: { readonly uid?: number; readonly gid?: number };
}

/** Prepares a command to run as the machine's root if possible, and otherwise as root of a new user namespace. */
export const asRoot = (command: Command): RootCommand =>
  isRoot() ? { command, options: { uid: 0, gid: 0 } } : { command: [...inUserNamespace, ...command], options: {} };

/** Runs a command as root and resolves with its stdout. Rejects if it fails. */
export async function runAsRoot(...argv: Command): Promise<string> {
  const { command, options } = asRoot(argv);
  const [program, ...args] = command;
  return (await promisify(execFile)(program as string, args, options)).stdout;
}

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** Returns the outer ids of the only user in this user namespace, or undefined if the namespace has several users. */
export function soleUser(): Owner | undefined {
  const [uid, gid] = ['uid_map', 'gid_map'].map((name) => {
    const [, outside, count] = readFileSync(`/proc/self/${name}`, 'utf8').trim().split(/\s+/).map(Number);
    return count === 1 ? outside : undefined;
  });
  return uid === undefined || gid === undefined ? undefined : { uid, gid };
}

/**
 * Returns the user who invoked ftest through sudo, if that user owns the working folder. Otherwise ftest is assumed to
 * be running in a root shell that sudo opened.
 */
export function sudoUser(): Owner | undefined {
  const { SUDO_UID, SUDO_GID } = process.env;
  if (!isRoot() || SUDO_UID === undefined || SUDO_GID === undefined || soleUser() !== undefined) return undefined;
  const caller = { uid: Number(SUDO_UID), gid: Number(SUDO_GID) };
  return statSync(process.cwd()).uid === caller.uid ? caller : undefined;
}

/** Under sudo, switches this process's effective user and group to those of the invoking user. */
export function actAsCaller(): void {
  const caller = sudoUser();
  if (caller === undefined) return;
  process.setgroups?.([caller.gid]);
  process.setegid?.(caller.gid);
  process.seteuid?.(caller.uid);
}
