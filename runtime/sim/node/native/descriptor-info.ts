/** Reads the details of a descriptor that the supervisor does not pass on with a call. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import type { SystemCall } from '../../native/system-call.ts';
import type { Kernel } from './kernel.ts';

interface DescriptorInfo {
  /** Includes O_CLOEXEC. */
  readonly flags: number;
  /** Whether the process has a duplicate of it, or has added it to an epoll instance. */
  readonly isShared: boolean;
}

/** Describes the call's first argument. It reads a file for each descriptor of the process, so it is slow. */
export function descriptorInfoOf(call: SystemCall, { root }: Kernel): DescriptorInfo {
  const folder = `${root.path}/proc/${call.process}`;
  const fd = String(call.int(0));
  const infoOf = (each: string): string => readFileSync(`${folder}/fdinfo/${each}`, 'latin1');
  const { ino } = statSync(`${folder}/fd/${fd}`);
  const reference = new RegExp(`^ino:\\t${ino}$|^tfd:.* ino:${ino.toString(16)} `, 'm');
  const [, flags = '0'] = /^flags:\t(\d+)/m.exec(infoOf(fd)) ?? [];
  return {
    flags: Number.parseInt(flags, 8),
    isShared: readdirSync(`${folder}/fdinfo`).some((other) => other !== fd && reference.test(infoOf(other))),
  };
}
