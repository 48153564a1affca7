/** Slows nodes down, as on an overloaded machine. They still reply, but late. */
import { layered } from './layered.ts';

export const slowNemesis = layered({
  name: 'slow',
  summary: 'Slows nodes to between 1% and 50% of their normal speed.',
  faultNames: ['slow'],
  undoOneIn: 2,
  faultsMax: 3,
  choose: (random, nodes) => ({
    f: 'slow',
    nodes,
    // Every halving is equally likely.
    percent: Math.max(1, 50 >>> random.below(6)),
  }),
});
