/** Reads the details of a descriptor that the supervisor does not pass on with a call. */
import { readdirSync, readFileSync, readlinkSync, statSync } from '../checkpoint/taped-files.ts';
import type { Kernel } from '../kernel.ts';
import type { EpollRegistration, SystemCall } from '../system-call.ts';

interface DescriptorInfo {
  /** Includes O_CLOEXEC. */
  readonly flags: number;
  /** Whether the process has another descriptor for the same file. */
  readonly isDuplicated: boolean;
  readonly registrations: readonly EpollRegistration[];
}

/** Describes the call's first argument. It reads a file for each descriptor of the process, so it is slow. */
export function descriptorInfoOf(call: SystemCall, { root }: Kernel): DescriptorInfo {
  const folder = `${root.path}/proc/${call.process}`;
  const fd = String(call.int(0));
  const infoOf = (each: string): string => readFileSync(`${folder}/fdinfo/${each}`, 'latin1');
  const targetOf = (each: string): string => readlinkSync(`${folder}/fd/${each}`);
  const others = readdirSync(`${folder}/fd`).filter((other) => other !== fd);
  const inode = statSync(`${folder}/fd/${fd}`).ino.toString(16);
  const entry = new RegExp(`^tfd: +${fd} events: +(\\w+) data: +(\\w+) .* ino:${inode} `, 'm');
  const registrations = others.flatMap((other) => {
    const [, events, data] = entry.exec(infoOf(other)) ?? [];
    return events === undefined
      ? []
      : { epollFd: Number(other), events: Number(`0x${events}`), data: BigInt(`0x${data}`) };
  });
  const [, flags = '0'] = /^flags:\t(\d+)/m.exec(infoOf(fd)) ?? [];
  return { flags: Number.parseInt(flags, 8), isDuplicated: others.map(targetOf).includes(targetOf(fd)), registrations };
}

/** Returns the offset and the flags of any open descriptor of the calling process. */
export function openFileOf(
  call: SystemCall,
  { root }: Kernel,
  fd: number,
): Readonly<Record<'position' | 'flags', number>> {
  const info = readFileSync(`${root.path}/proc/${call.process}/fdinfo/${fd}`, 'latin1');
  const [, position = '0', flags = '0'] = /^pos:\t(\d+)\nflags:\t(\d+)/.exec(info) ?? [];
  return { position: Number(position), flags: Number.parseInt(flags, 8) };
}
