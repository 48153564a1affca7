/**
 * Sets of faults shared by the guarantees of several systems. Omitting a fault from a set would make a real data loss
 * under that fault look like a known limitation.
 */
import { type FaultName, faultsWhere, preservesMemory } from '../../harness/fault.ts';

export const networkFaults = faultsWhere(({ family }) => family === 'partition' || family === 'packet');

export const clockFaults: readonly string[] = faultsWhere(({ family }) => family === 'clock');

/** Faults that preserve a server's memory. */
export const withoutCrashes = faultsWhere(preservesMemory);

/** Faults that preserve everything a server has written, synced or not. An upgrade counts as a kill. */
export const withoutPowerFailure = faultsWhere(
  (fault) => preservesMemory(fault) || (fault.family === 'crash' && fault.loses === 'memory'),
);

/** Network faults that cannot prevent a leader from learning that it has been deposed. */
export const withoutMessageDelay: readonly FaultName[] = ['duplicate', 'reorder'];
