/**
 * The parts from which real targets build their guarantees. The sets of faults derive from the descriptors, because an
 * omission would make a real data loss look like a known limitation.
 */

import { type FaultName, faultsWhere, preservesMemory } from '../../harness/spec/fault.ts';
import type { Guarantee } from '../../node-contract/system.ts';

/** The values of a target's options. */
export type Options = Readonly<Record<string, string>>;

/** The conditions under which a property holds. */
export interface Terms extends Omit<Guarantee, 'property'> {
  readonly under: 'all' | 'never' | readonly FaultName[];
}

export const durable: Terms = { under: 'all', except: 'faults that lose or change what was synced to disk' };

/** The terms of a property that may be violated even without faults. */
export const never = (except: string): Terms => ({ under: 'never', except });

/** The terms of a property that any fault may violate. */
export const withoutFaults = (except: string): Terms => ({ under: [], except });

/** Returns a guarantee for each property, on the same terms. */
export const guaranteeing = (terms: Terms, ...properties: readonly string[]): readonly Guarantee[] =>
  properties.map((property) => ({ property, ...terms }));

/** Omits the faults that others cover, so that a target that removes `pause` from a list also removes `stall`. */
export const broadFaultsWhere: typeof faultsWhere = (matches) =>
  faultsWhere((fault) => fault.coveredBy.length === 0 && matches(fault));

export const networkFaults = broadFaultsWhere(({ family }) => family === 'partition' || family === 'packet');

export const clockFaults = broadFaultsWhere(({ family }) => family === 'clock');

/** Faults that preserve a server's memory. */
export const withoutCrashes = broadFaultsWhere(preservesMemory);

/** Faults that preserve everything a server has written, synced or not. An upgrade counts as a kill. */
export const withoutPowerFailure = broadFaultsWhere(
  (fault) => preservesMemory(fault) || (fault.family === 'crash' && fault.loses === 'memory'),
);

/** Network faults that cannot prevent a leader from learning that it has been deposed. */
export const withoutMessageDelay: readonly FaultName[] = ['duplicate', 'reorder'];
