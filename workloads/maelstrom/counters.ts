/** Maelstrom's g-counter and pn-counter: eventually consistent counters. */
import { eventualCounter } from '../../checkers/properties/eventual-counter.ts';
import { each } from '../../harness/generators/combinators.ts';
import { stream } from '../../harness/generators/run-memory.ts';
import type { Workload } from '../../harness/parts/test-parts.ts';
import { afterFinalReads, eventualParts } from './eventual.ts';

const counterWorkload = (name: string, deltaMin: number, summary: string): Workload => ({
  name,
  summary,
  service: 'counter',
  create: () => ({
    ...eventualParts(each((context) => ({ f: 'add', value: context.stream(stream).between(deltaMin, 4) }))),
    checkers: [afterFinalReads(eventualCounter)],
  }),
});

export const gCounterWorkload = counterWorkload(
  'g-counter',
  0,
  'Adds to a grow-only counter on all nodes. Checks that every node eventually returns the sum.',
);

export const pnCounterWorkload = counterWorkload(
  'pn-counter',
  -5,
  'Adds positive and negative numbers to a counter on all nodes. Checks that every node eventually returns the sum.',
);
