/** Submits tasks with the ops of `set`, and waits for the system to work off its backlog. */
import { tasks } from '../checkers/properties/tasks.ts';
import { runMemory } from '../harness/generators/run-memory.ts';
import { specOptions } from '../harness/options/spec-options.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import { elementsIn, type Value } from '../history/value.ts';
import { setWorkload } from './set.ts';

const memory = runMemory(() => ({
  submitted: 0,
  accepted: new Set<Value>(),
  /** The result of the latest read through each node. */
  reads: new Map<string | undefined, Value>(),
}));

export const tasksWorkload: Workload = {
  name: 'tasks',
  summary: 'Submits tasks to a queue, outbox, or webhook. Checks that each accepted one takes effect exactly once.',
  service: 'set',
  onRequest: true,
  create: (setting) => ({
    ...setWorkload.create(setting),
    watch(context, { type, f, node, value }) {
      const { accepted, reads } = memory(context);
      if (f === 'phase') reads.clear();
      else if (type === 'invoke' && f === 'add') memory(context).submitted++;
      else if (type === 'ok' && f === 'add') accepted.add(value);
      else if (type === 'ok' && f === 'read') reads.set(node, value);
    },
    backlog(context) {
      const { accepted, reads, submitted } = memory(context);
      const counts = [...reads.values()].map((result) => {
        const done = new Set(elementsIn(result));
        // A task whose add timed out may be ahead in the queue, so its effect is progress too.
        return [...accepted].every((task) => done.has(task)) ? 0 : Math.max(1, submitted - done.size);
      });
      return counts.length === 0 ? submitted : Math.max(...counts);
    },
    checkers: [tasks(specOptions(setting.spec).delivery)],
  }),
};
