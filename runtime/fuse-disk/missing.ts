/** What a machine needs for disks that fail. */
import { closeSync, openSync, readFileSync } from 'node:fs';
import { findProgram } from '../installed.ts';
import { isRoot, soleUser } from '../os/root.ts';

/** By which the kernel asks file systems that are programs. */
export const fuseDevice = '/dev/fuse';

/** To mount: the 21st capability, CAP_SYS_ADMIN. */
const mounting = 1n << 21n;

/** What this process lacks for them, as in "it needs …"; undefined where there is all. */
export function lackOfDisks(): string | undefined {
  if (process.platform !== 'linux') return 'Linux';
  if (!isRoot() || soleUser() !== undefined) return 'root, as by sudo';
  const [, capabilities = '0'] = /^CapBnd:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  if ((BigInt(`0x${capabilities}`) & mounting) === 0n) return 'leave to mount, which this container has not';
  for (const program of ['mount', 'umount']) {
    if (findProgram(program) === undefined) return `${program}: apt-get install mount`;
  }
  try {
    closeSync(openSync(fuseDevice, 'r+'));
    return undefined;
  } catch {
    return `${fuseDevice}, which the kernel's module fuse makes`;
  }
}
