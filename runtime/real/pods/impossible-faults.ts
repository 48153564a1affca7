/** The faults that cannot be injected into pods on any kernel. */
import type { FaultName } from '../../../harness/fault.ts';

const repairedByTcp = 'the nodes use TCP, which would hide it from them';
const notHeld = 'the kernel can drop packets but cannot hold them; use the simulator';
const realDiskReason = 'a real disk does not ignore syncs; use the simulator';
const realTimeReason = 'real nodes run in real time and cannot be stepped in any order; use the simulator';

/** The reason for refusing each of these faults. */
export const impossibleFaults: Readonly<Partial<Record<FaultName, string>>> = {
  duplicate: repairedByTcp,
  reorder: repairedByTcp,
  corrupt: repairedByTcp,
  hold: notHeld,
  release: notHeld,
  'ignored-fsync': realDiskReason,
  'any-order': realTimeReason,
  'in-order': realTimeReason,
};
