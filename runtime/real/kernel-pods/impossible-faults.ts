/** The faults that cannot be injected into pods on any kernel. */

import type { FaultName } from '../../../harness/spec/fault.ts';
import { realTimeRefusals } from '../../refusals.ts';

const repairedByTcp = 'the nodes use TCP, which would hide it from them';
const notHeld = 'the kernel can drop packets but cannot hold them; use the simulator';

/** The reason for refusing each of these faults. */
export const impossibleFaults: Readonly<Partial<Record<FaultName, string>>> = {
  duplicate: repairedByTcp,
  reorder: repairedByTcp,
  corrupt: repairedByTcp,
  hold: notHeld,
  release: notHeld,
  ...realTimeRefusals,
};
