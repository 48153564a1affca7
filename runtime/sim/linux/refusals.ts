/** Describes a system call that ends the run. */
import type { SystemCall } from './system-call.ts';

/** The calls that have a path or a name, by the index of that argument. */
const callsByPathIndex = [
  /^(?:acct|chroot|mknod|mq_open|mq_unlink|pivot_root|swapoff|swapon|umount2|uselib)$/,
  /^(?:fspick|mknodat|mount|mount_setattr|move_mount|open_tree|quotactl)$/,
];

/** Returns a phrase such as `chroot on /srv`. */
export function describeCall(call: SystemCall): string {
  if (call.name === 'futex') return `futex with the operation ${call.int(1)}`;
  const address = call.args[callsByPathIndex.findIndex((names) => names.test(call.name))];
  const path = address === undefined ? '' : call.readText(address);
  return path === '' ? call.name : `${call.name} on ${path}`;
}
