/** The safety property of MapReduce. Checking a step that commits nothing is O(1). */
import type { Invariant } from '../../../node-contract/system.ts';
import { sequentialOutput } from './functions.ts';
import type { MapReduceDescription } from './map-reduce.ts';

export const invariants: readonly Invariant<MapReduceDescription>[] = [
  {
    name: 'as-on-one-machine',
    violationTitle: 'Output differs from sequential execution',
    summary: 'Each committed output partition equals the result of sequential execution.',
    source: 'Dean and Ghemawat 2004 (MapReduce), §3.3',
    monitor() {
      let last: MapReduceDescription['committed'];
      return {
        observe(changed, descriptions) {
          const committed = descriptions[changed]?.committed;
          if (committed === undefined || committed === last) return undefined;
          last = committed;
          const { job, partition, partitions, output, of } = committed;
          const expected = JSON.stringify(sequentialOutput(of.function, of.splits, partition, partitions));
          const found = JSON.stringify(output);
          if (found === expected) return undefined;
          return `job ${job} committed ${found} for partition ${partition}, but sequential execution gives ${expected}`;
        },
      };
    },
  },
];
