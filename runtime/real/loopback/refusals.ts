/** The faults that cannot be injected into nodes that run as plain processes. */

import { type FaultName, faultsWhere } from '../../../harness/fault.ts';
import type { OfKind } from '../../../harness/systems/target-kind.ts';
import { type Refusals, refusing, undeclaredRefusal } from '../../refusals.ts';
import { diskFaults } from '../fuse-disk/disks.ts';
import { impossibleFaults } from '../pods/impossible-faults.ts';

const advice = 'use --runtime namespace or docker';
const sharedNetwork = `plain processes share this machine's network: ${advice}`;
const sharedClock = `plain processes share this machine's clock: ${advice}`;

const refusals: Refusals = {
  ...impossibleFaults,
  rate: sharedNetwork,
  ...refusing(
    faultsWhere(({ family }) => family === 'clock'),
    sharedClock,
  ),
};

/** Returns the reason why a fault cannot be injected, or undefined if it can. */
export function loopbackRefusalOf(fault: FaultName, system: OfKind<'server'>): string | undefined {
  if (diskFaults.has(fault)) return `plain processes share this machine's disk: ${advice}`;
  return refusals[fault] ?? undeclaredRefusal(fault, system);
}
