/** The user and capabilities with which a node's program runs. It can never reconfigure the network. */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { type Command, runAsRoot, soleUser, sudoUser } from '../../os/root.ts';

export interface Identity {
  readonly uid: number;
  readonly gid: number;
  /** The prefix that runs a command with this identity. */
  readonly prefix: Command;
  /** HOME and USER, unless the user is root. */
  readonly environment: Readonly<Record<string, string>>;
}

/** Docker's default capabilities, except `net_raw`. */
const capabilities = [
  'chown',
  'dac_override',
  'fowner',
  'fsetid',
  'kill',
  'setgid',
  'setuid',
  'setpcap',
  'net_bind_service',
  'sys_chroot',
  'mknod',
  'audit_write',
  'setfcap',
];

/** Returns the prefix that runs a command as this user and group. */
const prefixOf = (uid: number, gid: number, groups: string): Command => [
  ...['setpriv', '--no-new-privs', '--inh-caps=-all'],
  `--bounding-set=-all,${capabilities.map((name) => `+${name}`).join(',')}`,
  ...[`--reuid=${uid}`, `--regid=${gid}`, groups, '--'],
];

/**
 * Like `prefixOf`, for a user namespace with a single user. A nested namespace maps that user to the requested ids and
 * has no privileges over the network.
 */
const nestedPrefixOf = (uid: number, gid: number): Command => [
  ...['setpriv', '--no-new-privs', '--'],
  ...['unshare', '--user', `--map-user=${uid}`, `--map-group=${gid}`, '--'],
];

/** @param user `name`, `uid`, or `uid:gid`. Default: the user who invoked ftest. */
export async function identityOf(user = String((soleUser() ?? sudoUser())?.uid ?? 0)): Promise<Identity> {
  const [name = '', group] = user.split(':');
  const entry = await entryOf(name);
  const uid = entry?.uid ?? Number(name);
  const gid = Number(group ?? entry?.gid ?? uid);
  if (!Number.isInteger(uid) || !Number.isInteger(gid)) {
    throw new RuntimeFailed(
      `cannot run a node as ${user}, because this machine has no such user: specify an existing user or uid:gid`,
    );
  }
  const groups = group === undefined && entry !== undefined ? '--init-groups' : '--clear-groups';
  return {
    uid,
    gid,
    prefix: soleUser() === undefined ? prefixOf(uid, gid, groups) : nestedPrefixOf(uid, gid),
    environment: uid === 0 ? {} : { HOME: entry?.home ?? '/', USER: entry?.name ?? name },
  };
}

/** Makes the node's user the owner of a file or folder. */
export async function chownTo({ uid, gid }: Identity, path: string): Promise<void> {
  if (soleUser() === undefined) await runAsRoot('chown', `${uid}:${gid}`, path);
}

interface Entry {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

/** Looks up a user's passwd(5) entry by name or id. */
async function entryOf(user: string): Promise<Entry | undefined> {
  try {
    const { stdout } = await promisify(execFile)('getent', ['passwd', '--', user]);
    const [name = '', , uid, gid, , home = '/'] = stdout.trim().split(':');
    return { name, uid: Number(uid), gid: Number(gid), home };
  } catch {
    return undefined;
  }
}
