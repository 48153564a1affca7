/**
 * Namespaces are made and entered by root; nothing else needs it. Where ftest was called by sudo, the nodes and all that
 * ftest writes belong to who called: this process keeps root as its real user only, and children have it that ask for it.
 * Without sudo, who calls may be root of a user namespace, if the kernel lets them: see as-own-root.ts.
 */
import { execFile } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { promisify } from 'node:util';

export type Command = readonly string[];

export const isRoot = (): boolean => process.getuid?.() === 0;

/** What a command begins with that is to run as root of a new user namespace. */
export const inUserNamespace: Command = ['unshare', '--user', '--map-root-user', '--'];

interface RootCommand {
  readonly command: Command;
  /** For the child process. */
  readonly options: { readonly uid?: number; readonly gid?: number };
}

/** How a command is started as root: of this machine, or else of a user namespace that is new for each. */
export const asRoot = (command: Command): RootCommand =>
  isRoot() ? { command, options: { uid: 0, gid: 0 } } : { command: [...inUserNamespace, ...command], options: {} };

/** Resolves with what the program says on stdout; rejects where it fails. */
export async function runAsRoot(...words: Command): Promise<string> {
  const { command, options } = asRoot(words);
  const [program, ...args] = command;
  return (await promisify(execFile)(program as string, args, options)).stdout;
}

interface Caller {
  readonly uid: number;
  readonly gid: number;
}

/** Who is root only in this user namespace, where there is nobody else; undefined where others are. */
export function soleUser(): Caller | undefined {
  const [uid, gid] = ['uid_map', 'gid_map'].map((name) => {
    const [, outside, count] = readFileSync(`/proc/self/${name}`, 'utf8').trim().split(/\s+/).map(Number);
    return count === 1 ? outside : undefined;
  });
  return uid === undefined || gid === undefined ? undefined : { uid, gid };
}

/** Who has called ftest by sudo, in a folder of their own; root works in others from a shell that sudo has opened. */
export function callerBySudo(): Caller | undefined {
  const { SUDO_UID, SUDO_GID } = process.env;
  if (!isRoot() || SUDO_UID === undefined || SUDO_GID === undefined || soleUser() !== undefined) return undefined;
  const caller = { uid: Number(SUDO_UID), gid: Number(SUDO_GID) };
  return statSync(process.cwd()).uid === caller.uid ? caller : undefined;
}

/** From now on all that this process does itself is done by who has called it. */
export function actAsCaller(): void {
  const caller = callerBySudo();
  if (caller === undefined) return;
  process.setgroups?.([caller.gid]);
  process.setegid?.(caller.gid);
  process.seteuid?.(caller.uid);
}
