/** Chooses the user, the groups, and the capabilities of a container's programs, as Docker does. */
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import type { ContainerSettings } from '../../../../harness/systems/container-settings.ts';

export interface ContainerUser {
  readonly id: number;
  readonly group: number;
  readonly groups: readonly number[];
  readonly home: string;
}

/** The texts of /etc/passwd and /etc/group. */
export type Accounts = Readonly<Record<'passwd' | 'group', string>>;

/** In the order of their numbers. */
const capabilityNames = `CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE
  NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT SYS_PTRACE SYS_PACCT SYS_ADMIN
  SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG
  WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF CHECKPOINT_RESTORE`.split(/\s+/);

const defaultCapabilities =
  `CHOWN DAC_OVERRIDE FOWNER FSETID KILL SETGID SETUID SETPCAP NET_BIND_SERVICE NET_RAW SYS_CHROOT MKNOD
  AUDIT_WRITE SETFCAP`.split(/\s+/);

const rowsOf = (text: string): readonly (readonly string[])[] =>
  text.split('\n').flatMap((line) => (line.includes(':') ? [line.trim().split(':')] : []));

const isNumber = (text: string): boolean => /^\d+$/.test(text);

/** Resolves a text such as `postgres` or `1000:staff`. Throws a SpecError if the image lacks a name. */
export function findUser(
  text: string,
  accounts: Accounts,
  { image, groups: added = [] }: ContainerSettings,
): ContainerUser {
  const missing = (kind: string, name: string): SpecError =>
    SpecError.invalidDefinition(`the image ${image.name} has no ${kind} ${name}: use a number, or one of its ${kind}s`);
  const groupRows = rowsOf(accounts.group);
  const groupIdOf = (name: string): number => {
    const id = isNumber(name) ? name : groupRows.find(([each]) => each === name)?.[2];
    if (id === undefined) throw missing('group', name);
    return Number(id);
  };

  const [givenUser, givenGroup] = text.split(':');
  const wanted = givenUser || '0';
  const row = rowsOf(accounts.passwd).find(([name, , id]) => (isNumber(wanted) ? id : name) === wanted);
  if (row === undefined && !isNumber(wanted)) throw missing('user', wanted);
  const [name, , id = wanted, primaryGroup = '0', , home] = row ?? [];
  const group = groupIdOf(givenGroup || primaryGroup);
  const memberships =
    givenGroup || !name ? [] : groupRows.filter(([, , , members]) => members?.split(',').includes(name));
  const groups = new Set([group, ...memberships.map(([, , each]) => Number(each)), ...added.map(groupIdOf)]);
  return { id: Number(id), group, groups: [...groups].sort((a, b) => a - b), home: home || '/' };
}

function capabilitiesOf({ addedCapabilities = [], droppedCapabilities = [] }: ContainerSettings): bigint {
  const plain = (names: readonly string[]): readonly string[] =>
    names.map((name) => name.toUpperCase().replace(/^CAP_/, ''));
  const dropped = plain(droppedCapabilities);
  const kept = dropped.includes('ALL') ? [] : defaultCapabilities.filter((name) => !dropped.includes(name));
  const all = [...kept, ...plain(addedCapabilities)];
  return capabilityNames.reduce((set, name, number) => (all.includes(name) ? set | (1n << BigInt(number)) : set), 0n);
}

/** Returns the payload of the command `setUser`. */
export function encodeCredentials({ id, group, groups }: ContainerUser, settings: ContainerSettings): Buffer {
  const capabilities = BigUint64Array.of(capabilitiesOf(settings));
  const ids = Uint32Array.of(id, group, settings.gainsNoPrivileges ? 1 : 0, groups.length, ...groups);
  return Buffer.concat([Buffer.from(capabilities.buffer), Buffer.from(ids.buffer)]);
}
