/** The faults that the process runtime cannot inject. */

import { faultsWhere } from '../../../harness/fault.ts';
import { type Refusals, realTimeRefusals, refusing, stateMachineRefusals } from '../../refusals.ts';
import { diskFaults } from '../fuse-disk/disks.ts';

/** The faults that cannot be injected into processes, each with the reason. */
export const refusals: Refusals = { ...realTimeRefusals, ...stateMachineRefusals };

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
