/** Checks the prerequisites for faulty disks. */
import { closeSync, openSync, readFileSync } from 'node:fs';
import { findProgram } from '../../installed.ts';
import { isRoot, soleUser } from '../../os/root.ts';

export const fuseDevice = '/dev/fuse';

/** The bit for CAP_SYS_ADMIN, which mounting requires. */
const capSysAdmin = 1n << 21n;

/** Returns the first missing prerequisite, phrased to follow "it needs", or undefined if there is none. */
export function missingDiskPrerequisite(): string | undefined {
  if (process.platform !== 'linux') return 'Linux';
  if (!isRoot() || soleUser() !== undefined) return 'root (use sudo)';
  const [, capabilities = '0'] = /^CapBnd:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  if ((BigInt(`0x${capabilities}`) & capSysAdmin) === 0n)
    return 'permission to mount (CAP_SYS_ADMIN), which this container lacks';
  for (const program of ['mount', 'umount']) {
    if (findProgram(program) === undefined) return `${program}: apt-get install mount`;
  }
  try {
    closeSync(openSync(fuseDevice, 'r+'));
    return undefined;
  } catch {
    return `${fuseDevice}, which the fuse kernel module provides`;
  }
}
