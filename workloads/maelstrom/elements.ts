/**
 * Maelstrom's g-set and broadcast. Both require every element to reach every node, and differ only in their messages.
 */

import type { Checker } from '../../checkers/checker.ts';
import { finalReads } from '../../checkers/properties/final-reads.ts';
import { setFull } from '../../checkers/properties/set-full.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { specOptions } from '../../harness/options/spec-options.ts';
import type { Workload, WorkloadParts } from '../../harness/parts/test-parts.ts';
import type { Body } from '../../node-contract/message.ts';
import { numberedOps } from '../numbered-ops.ts';
import { afterFinalReads, eventualParts } from './eventual.ts';
import { neighbours, topologyNames } from './topologies.ts';

/**
 * Renames writes to `add` for the `set-full` checker. Duplicates are allowed, because Maelstrom treats a read's list as
 * a set.
 */
const setFullOf = (f: string): Checker => {
  const { name, check } = setFull({ allowDuplicates: true });
  return { name, check: (history) => check(history.renamed(new Map([[f, 'add']]))) };
};

const partsOf = (f: string): WorkloadParts => ({
  // The values start at 0, as in Maelstrom: a program that treats 0 as missing must fail here too.
  ...eventualParts(numberedOps(0, (value) => ({ f, value }))),
  checkers: [afterFinalReads(setFullOf(f)), afterFinalReads(finalReads)],
});

export const gSetWorkload: Workload = {
  name: 'g-set',
  summary: 'Adds to a grow-only set on all nodes. Checks that every node eventually has every element.',
  service: 'set',
  create: () => partsOf('add'),
};

export const broadcastWorkload: Workload = {
  name: 'broadcast',
  summary: 'Sends each message to one node. Checks that every node eventually has every message.',
  service: 'broadcast',
  create({ spec, nodeIds }) {
    const { topology = 'grid' } = specOptions(spec);
    const name = topologyNames.find((each) => each === topology);
    if (name === undefined)
      throw SpecError.unknownName(`topology must be one of ${topologyNames.join(', ')}, not ${topology}`);
    const greeting = { type: 'topology', topology: neighbours(name, nodeIds) } as Body;
    return { ...partsOf('broadcast'), greeting: () => greeting };
  },
};
