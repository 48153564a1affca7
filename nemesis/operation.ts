/**
 * Runs one of the target's own operations, such as a compaction, on some nodes. The operation repeats until the fault
 * ends, because a single call is over too soon for other faults and for clients to run into it.
 */

import { SpecError } from '../harness/diagnostics/bad-input.ts';
import type { Nemesis } from '../harness/parts/test-parts.ts';
import { inject, scheduleFaults } from './fault-times.ts';
import { runningNodes, selectAtRandom } from './node-selectors.ts';
import { readChoices } from './options.ts';

const pausesMs = [50, 200, 500];

interface State {
  readonly isActive: boolean;
  /** The operations that have not had their turn in this round. */
  readonly due: readonly string[];
}

export const operationNemesis: Nemesis = {
  name: 'operation',
  summary: "Repeats one of the target's own operations, such as a compaction or a leader transfer, on some nodes.",
  faults: ['operate', 'end-operations'],
  create({ spec, operations = [] }) {
    if (operations.length === 0) {
      throw SpecError.unsupported(
        `the nemesis operation needs a target that declares operations, but ${spec.target} has none`,
      );
    }
    const names = readChoices(spec, 'operation', operations) ?? operations;
    const generator = scheduleFaults<State>({
      spec,
      name: 'operation',
      initial: { isActive: false, due: names },
      isOver: ({ isActive }) => !isActive,
      canBegin: (view) => runningNodes(view).length > 0,
      choose({ isActive, due }, random, { view }) {
        if (isActive) return { fault: { f: 'end-operations' }, next: { isActive: false, due } };
        const operation = random.pick(due);
        const remaining = due.filter((name) => name !== operation);
        const nodes = selectAtRandom(random, { nodeIds: runningNodes(view), primaries: () => view.primaries() });
        return {
          fault: { f: 'operate', operation, nodes, everyMs: random.pick(pausesMs) },
          next: { isActive: true, due: remaining.length > 0 ? remaining : names },
        };
      },
    });
    return { generator, heal: inject({ f: 'end-operations' }) };
  },
};
