/** Decides which faults a search may inject, so that a violation is a bug and not a known limitation. */

import { isKnownLimitation } from '../../harness/parts/guarantees.ts';
import type { Nemesis } from '../../harness/parts/test-parts.ts';
import { beginsFault, faultDescriptors } from '../../harness/spec/fault.ts';
import type { TestedSystem } from '../../harness/systems/target-kind.ts';
import type { Guarantee } from '../../node-contract/system.ts';

/** Faults that any server should survive, besides the default ones. A kill alone cannot reveal a missing fsync. */
const serverNemeses = new Set([
  'lose-unfsynced',
  'torn-write',
  'lost-response',
  'reset',
  'operation',
  'slow-connection',
  'stall',
  'stop',
]);

const narrowNemeses = [...faultDescriptors].flatMap(([f, { coveredBy, nemesis = f }]) =>
  coveredBy.length > 0 ? nemesis : [],
);

/** Whether a nemesis hits only one thing at a time. A search aims such faults itself, and never adds the nemesis to a run. */
export const isNarrowNemesis = (name: string): boolean => narrowNemeses.includes(name);

export const isServerNemesis = ({ name }: Nemesis): boolean => serverNemeses.has(name);

/** A server that only allows stale reads has said nothing about the faults that it tolerates. */
export const declaresNoFaults = (system: TestedSystem, guarantees: readonly Guarantee[]): boolean =>
  guarantees.every(
    ({ property, under }) => system.kind === 'server' && property === 'linearizable' && under === 'never',
  );

/**
 * Whether the nemeses void none of the target's guarantees for the given properties. A guarantee with a weaker form
 * counts as that form. A target that declares no guarantees tolerates the faults that are standard for its kind.
 */
export function tolerates(
  { system, guarantees }: { readonly system: TestedSystem; readonly guarantees: readonly Guarantee[] },
  nemeses: readonly Nemesis[],
  properties: readonly string[],
): boolean {
  if (declaresNoFaults(system, guarantees)) {
    return nemeses.every(
      (each) => each.isStandard || each.alone || (system.kind !== 'state-machine' && isServerNemesis(each)),
    );
  }
  const weakest = guarantees.map((each) => ({ ...each, under: each.still?.under ?? each.under }));
  const faults = nemeses.flatMap((each) => each.faults).filter(beginsFault);
  return properties.every((name) => isKnownLimitation(weakest, name, []) || !isKnownLimitation(weakest, name, faults));
}
