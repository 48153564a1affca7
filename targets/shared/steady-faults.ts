/** Sets of faults for the guarantees of state machines. */
import { damagesSyncedData, faultsWhere, needsServers, preservesMemory } from '../../node-contract/fault.ts';

/**
 * Faults that do not affect clocks, for guarantees that assume time passes at the same rate on all nodes. `any-order`
 * qualifies only for systems that set `trustsClocks`.
 */
export const steadyFaults = faultsWhere(
  (fault) => !needsServers(fault) && !damagesSyncedData(fault) && !['clock', 'administration'].includes(fault.family),
);

/** Faults that never crash a node, for guarantees that rely on in-memory state. */
export const withoutCrashes = faultsWhere((fault) => !needsServers(fault) && preservesMemory(fault));
