/**
 * Replaces time with steps, each of which can be anything that the node contract allows. Runs are short enough for
 * thousands per second, and reach interleavings that real networks and machines rarely produce.
 */
import type { Nemesis } from '../harness/parts/test-parts.ts';
import { inject } from './fault-times.ts';

export const anyOrderNemesis: Nemesis = {
  name: 'any-order',
  summary:
    'Delivers messages, fires timers, and crashes nodes in any order. Each step takes one millisecond. Messages may be duplicated or lost, and a node may crash between any two effects. Intended for runs shorter than a second.',
  faults: ['any-order', 'in-order'],
  alone: true,
  create: () => ({ generator: inject({ f: 'any-order' }), heal: inject({ f: 'in-order' }) }),
};
