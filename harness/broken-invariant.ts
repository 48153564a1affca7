/** Reports the outcome of an invariant's monitor: a violation, or an error in the monitor itself. */

import type { Description } from '../node-contract/node.ts';
import type { InvariantMonitor, NodeSystem } from '../node-contract/system.ts';
import { definitionThrew } from './diagnostics/failures.ts';
import type { BrokenInvariant } from './ports.ts';

/** Adds the invariant's headline and rule to the record of a violation. */
export function brokenInvariant(
  { invariants }: Pick<NodeSystem, 'invariants'>,
  broken: Pick<BrokenInvariant, 'name' | 'time' | 'node' | 'reason'>,
): BrokenInvariant {
  const { breach, violationTitle = breach, summary, source } = invariants.find(({ name }) => name === broken.name)!;
  return {
    ...broken,
    ...(violationTitle === undefined ? {} : { breach: violationTitle }),
    rule: `${summary.replace(/\.$/, '')}${source ? ` (${source})` : ''}.`,
  };
}

/** Returns the monitor's reason if the last step broke the invariant. An error in the monitor is not the node's bug. */
export function observeStep(
  { name, monitor }: { readonly name: string; readonly monitor: InvariantMonitor<Description> },
  changed: number,
  descriptions: readonly (Description | undefined)[],
): string | undefined {
  try {
    return monitor.observe(changed, descriptions);
  } catch (error) {
    throw definitionThrew(`the invariant ${name}`, error);
  }
}
