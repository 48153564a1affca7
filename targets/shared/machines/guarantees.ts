/** The guarantees of a protocol that replicates these state machines. The cluster behaves like a single copy. */
import type { Guarantee } from '../../../node-contract/system.ts';

/** The disk faults that a quorum-based protocol cannot tolerate. */
export const untoleratedDamage = 'damage to synced data that is undetectable or affects at least half of the disks';

/** Checker names. */
const properties = [
  'linearizable',
  'list-append',
  'rw-register',
  'bank',
  'total-queue',
  'set',
  'set-full',
  'counter',
  'lock-ownership',
  'long-fork',
  'unique-ids',
  'write-skew',
  'monotonic',
  'sequential',
  'causal',
  'causal-reverse',
  'kafka',
  'consensus',
  'recovery',
  'invariants',
];

export const replicatedGuarantees: readonly Guarantee[] = properties.map((property) => ({
  property,
  under: 'all',
  except: untoleratedDamage,
}));
