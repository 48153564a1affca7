/**
 * Maelstrom's g-set and broadcast. Both require every element to reach every node, and differ only in their messages.
 */

import type { Checker } from '../../checkers/checker.ts';
import { finalReads } from '../../checkers/properties/final-reads.ts';
import { setFull } from '../../checkers/properties/set-full.ts';
import type { Generator } from '../../harness/generators/generator.ts';
import { specOptions } from '../../harness/options/spec-options.ts';
import { SpecError } from '../../harness/spec.ts';
import type { Workload, WorkloadParts } from '../../harness/test-parts.ts';
import type { Body } from '../../node-contract/message.ts';
import { afterFinalReads, eventualParts } from './eventual.ts';
import { neighbours, topologyNames } from './topologies.ts';

/** Writes of 0, 1, 2, and so on, as in Maelstrom: a program that treats 0 as missing must fail here too. */
const writesFrom = (f: string, value: number): Generator => ({
  op(context) {
    return context.free.length === 0 ? ['pending', this] : [{ f, value }, writesFrom(f, value + 1)];
  },
  update() {
    return this;
  },
});

/**
 * Renames writes to `add` for the `set-full` checker. Duplicates are allowed, because Maelstrom treats a read's list as
 * a set.
 */
const setFullOf = (f: string): Checker => {
  const { name, check } = setFull({ allowDuplicates: true });
  return { name, check: (history) => check(history.renamed(new Map([[f, 'add']]))) };
};

const partsOf = (f: string): WorkloadParts => ({
  ...eventualParts(writesFrom(f, 0)),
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
      throw new SpecError(`topology must be one of ${topologyNames.join(', ')}, not ${topology}`, {
        code: 'unknown-name',
      });
    const greeting = { type: 'topology', topology: neighbours(name, nodeIds) } as Body;
    return { ...partsOf('broadcast'), greeting: () => greeting };
  },
};
