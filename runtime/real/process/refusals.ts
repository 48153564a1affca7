/** The faults that the process runtime cannot inject. */

import { faultsWhere } from '../../../harness/fault.ts';
import { type Refusals, refusing, stateMachineRefusals } from '../../refusals.ts';
import { diskFaults } from '../fuse-disk/disks.ts';

const realDiskReason = 'a real disk does not ignore syncs; use the simulator';
const realTimeReason = 'processes run in real time and cannot be stepped in any order; use the simulator';

/** The faults that cannot be injected into processes, each with the reason. */
export const refusals: Refusals = {
  'ignored-fsync': realDiskReason,
  'any-order': realTimeReason,
  'in-order': realTimeReason,
  ...stateMachineRefusals,
};

const programClockReason =
  "a program reads this machine's clock; clock faults need a state machine, or --runtime sim for JavaScript and Go";
const programDiskReason =
  "a program writes directly to this machine's disk; disk faults need a state machine, or --runtime sim for JavaScript and Go";

/** The additional faults that cannot be injected into a user's program. */
export const programRefusals: Refusals = {
  ...refusing(
    faultsWhere(({ family }) => family === 'clock'),
    programClockReason,
  ),
  ...refusing(
    [...diskFaults].filter((f) => f !== 'restore-disks' && !(f in refusals)),
    programDiskReason,
  ),
};
